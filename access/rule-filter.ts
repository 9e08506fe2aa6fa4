/**
 * The condition of a rule for one principal: a filter that may follow references in both directions.
 *
 * To judge one document, the server reads the documents to which it refers, and looks up those that refer to it. Only a
 * list needs a search behind the references, and that search pauses for other work (L65).
 */

import { PayloadTooLargeError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { liveLimits } from '../common/limits/live-queries.ts';
import { idsIn } from '../definitions/reference-paths.ts';
import { isRemnant, rivalStates } from '../replica/crdt/unsettled.ts';
import { fieldReader, idPath } from '../replica/query/filters/fields.ts';
import type { Filter, Mask } from '../replica/query/filters/filter.ts';
import { isPath } from '../replica/query/hidden-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';

export type RuleFilter =
  | { readonly kind: 'and' | 'or'; readonly filters: readonly RuleFilter[] }
  | { readonly kind: 'not'; readonly filter: RuleFilter }
  | { readonly kind: 'certain'; readonly filter: RuleFilter }
  | Join
  | Extract<Filter, { readonly kind: 'masked' | 'complete' }>
  | Extract<Filter, { readonly path: Path }>;

/** A mask whose filter may follow references. */
export type MaskRule = Mask<RuleFilter>;

/** The masks that stem from rules. The mask of the undefined fields depends on no document and on no principal. */
export const masksOfRules = (masks: readonly MaskRule[]): readonly MaskRule[] =>
  masks.filter(({ paths }) => paths.some(isPath));

/** The keypaths that rules hide in some documents. */
export const maskedPaths = (masks: readonly MaskRule[]): readonly Path[] =>
  masks.flatMap(({ paths }) => paths).filter(isPath);

/** What decides which documents of a collection a principal sees, and which fields of each. */
export interface SightRules {
  readonly visible: RuleFilter | undefined;
  readonly masks: readonly MaskRule[];
}

/** A filter that has all their conditions and joins, for a caller that wants to know what they read. */
export const conditionsOf = ({ visible, masks }: SightRules): RuleFilter => ({
  kind: 'and',
  filters: [...(visible ? [visible] : []), ...masks.map(({ filter }) => filter)],
});

/** A condition on the documents of a collection, whatever their own rules say. */
export type Join =
  /** The value at the path is the `_id` of a document of the collection that matches. */
  { readonly kind: 'is'; readonly path: Path; readonly collection: string; readonly filter: RuleFilter } | Some;

/** A document of the collection matches, and refers to this one. `none` is its negation. */
export interface Some {
  readonly kind: 'some';
  readonly collection: string;
  readonly reference: Path;
  readonly filter: RuleFilter;
  /**
   * Whether a remnant counts as a match, and a document whose creators disagree on the reference. They do for `none`,
   * so that a doubtful case denies access.
   */
  readonly countsDoubtful: boolean;
}

export const isJoin = (rule: RuleFilter): rule is Join => rule.kind === 'is' || rule.kind === 'some';

/** Where the judged document has the id that a join is about. */
export const pathOfJoin = (join: Join): Path => (join.kind === 'is' ? join.path : idPath);

/** Whether a rule follows no reference. */
export function isPlain(rule: RuleFilter): rule is Filter {
  if (rule.kind === 'not' || rule.kind === 'certain') return isPlain(rule.filter);
  return 'filters' in rule ? rule.filters.every(isPlain) : !isJoin(rule);
}

export function plainFilter(rule: RuleFilter): Filter {
  invariant(isPlain(rule), 'this rule follows no reference');
  return rule;
}

/** The keypaths that a rule or a filter reads in the judged document itself. */
export function* pathsOf(rule: RuleFilter): Generator<Path> {
  if (isJoin(rule)) yield pathOfJoin(rule);
  else if ('path' in rule) yield rule.path;
  else if ('filter' in rule) yield* pathsOf(rule.filter);
  else for (const member of rule.filters) yield* pathsOf(member);
}

/** The joins of a rule, without those behind them. */
export function joinsOf(rule: RuleFilter): readonly Join[] {
  if (isJoin(rule)) return [rule];
  if ('filters' in rule) return [...new Set(rule.filters.flatMap(joinsOf))];
  return 'filter' in rule ? joinsOf(rule.filter) : [];
}

/** The rule with a filter in the place of each of its joins. */
export function withoutJoins(
  rule: RuleFilter,
  filterOf: (join: Join, isNegated: boolean) => Filter,
  isNegated = false,
): Filter {
  if (isJoin(rule)) return filterOf(rule, isNegated);
  const inPart = (part: RuleFilter) => withoutJoins(part, filterOf, rule.kind === 'not' ? !isNegated : isNegated);
  if ('filters' in rule) return { ...rule, filters: rule.filters.map(inPart) };
  return 'filter' in rule ? { ...rule, filter: inPart(rule.filter) } : rule;
}

/** The ids in a reference, or in a set of them, as it is shown, and as each creator left it (R2). */
const idsAt = (document: StoredDocument, reference: Path) =>
  [document, ...rivalStates(document.state).map((state) => ({ ...document, state }))]
    .map(fieldReader(reference))
    .map((value) => idsIn(reference, value));

/** The ids of all documents to which a document may refer. */
export const referredIds = (document: StoredDocument, reference: Path): readonly string[] => [
  ...new Set(idsAt(document, reference).flat()),
];

/** The ids for which a join holds because of a document that matches its filter. */
export function joinedIds(join: Join, match: StoredDocument): readonly string[] {
  if (join.kind === 'is') return [match.id];
  if (join.countsDoubtful) return referredIds(match, join.reference);
  if (isRemnant(match.state)) return [];
  return idsAt(match, join.reference).reduce((ids, ofRival) => {
    const agreed = new Set(ofRival);
    return ids.filter((id) => agreed.has(id));
  });
}

/** The error for a search behind a reference that finds more than `liveLimits.liveDocuments` documents. */
export const tooManyBehind = (collection: string): PayloadTooLargeError =>
  new PayloadTooLargeError(
    `what an access rule finds in ${collection}`,
    undefined,
    liveLimits.liveDocuments,
    'ask the operator for a rule that reads a field of the listed documents themselves',
    'documents',
  );

/** The documents that a list of ids was read from. */
export interface ReadFrom {
  readonly collection: string;
  readonly filter: Filter | undefined;
}
