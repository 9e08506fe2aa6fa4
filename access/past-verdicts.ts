/**
 * Judges the values of a past change by the documents to which their references lead at present.
 *
 * A document that was created after the change is treated as missing. Otherwise a user could create one under the `_id`
 * of a removed parent, and so read old events. R3 protects an id only while stored documents reference it, and a stored
 * event outlives these.
 */
import { memoized } from '../common/memoized.ts';
import { millisecondsOf } from '../replica/crdt/clock.ts';
import type { Stamp } from '../replica/crdt/stamp.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { everything, unsettled } from './judgement.ts';
import { isJoin, type RuleFilter } from './rule-filter.ts';
import { Verdicts } from './verdicts.ts';

/** When a change was made. */
export interface Moment {
  /** In milliseconds since 1970. */
  readonly time: number;
  /** The last write that the changed document has. */
  readonly stamp: Stamp;
}

export class PastVerdicts extends Verdicts {
  readonly #moment: Moment;

  constructor(reader: DocumentReader, moment: Moment) {
    super(reader);
    this.#moment = moment;
  }

  override allows(rule: RuleFilter, document: StoredDocument): boolean {
    return super.allows(this.ruleFor(document, rule), document);
  }

  /** The documents that refer to the id of a removed document may belong to its successor. */
  ruleFor({ collection, id }: StoredDocument, rule: RuleFilter): RuleFilter {
    return this.#survivor(collection, id) ? rule : asForRemnant(rule);
  }

  override target(collection: string, id: string): StoredDocument | undefined {
    return this.#survivor(collection, id);
  }

  /** Whether a document is the one that had its `_id` at the change. */
  protected existed({ state }: StoredDocument): boolean {
    const creations = state.root.map?.presence ?? [];
    return creations.length === 0 || creations.some((stamp) => !isAfter(stamp, this.#moment));
  }

  #survivor(collection: string, id: string): StoredDocument | undefined {
    const document = super.target(collection, id);
    return document && this.existed(document) ? document : undefined;
  }
}

/**
 * Whether a document was created after a change. Default data has no time (M15), and a backdated write has any time
 * that its client chose, so for these the position in the log decides.
 */
function isAfter(creation: Stamp, { time, stamp }: Moment): boolean {
  if (!creation.isDefault && !creation.isEarlier) return millisecondsOf(creation.time) > time;
  return creation.log === undefined || (creation.log === stamp.log && creation.position > stamp.position);
}

/** The rule as it applies to a remnant, for which neither `some` nor `none` allows anything. */
const asForRemnant = memoized((rule: RuleFilter): RuleFilter => {
  if (rule === unsettled) return everything;
  if ('filters' in rule) return { ...rule, filters: rule.filters.map(asForRemnant) };
  return 'filter' in rule && !isJoin(rule) && rule.kind !== 'masked' && rule.kind !== 'complete'
    ? { ...rule, filter: asForRemnant(rule.filter) }
    : rule;
});
