/**
 * Finds the removed data that a rolled-back hub would bring back (S37). A lost removal leaves no dot, so the check for
 * lost writes (S15) cannot notice it. But the hub then has an entry that is older than the spoke's cursor, and that the
 * spoke lacks.
 */

import { linkStatusLimits } from '../../../common/limits/linked-sites.ts';
import { type DocumentName, type DotName, keyOf, type Numbers } from '../../crdt/delta.ts';
import { documentExists, stampsInNode } from '../../crdt/document.ts';
import type { DocumentNode, DocumentState } from '../../crdt/document-node.ts';
import { shownType } from '../../crdt/node.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { compileFilter } from '../../query/filters/filter.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { isMissedIfLost } from '../../values/collections.ts';
import type { Path } from '../../values/keypath.ts';
import type { Value } from '../../values/value.ts';
import { replayed } from '../effects.ts';
import { compileTold, filtersIn, type ToldFilter } from '../filters.ts';
import type { ListedDocument } from '../messages.ts';
import { copiedIn } from '../migrated-entries.ts';
import { withValuesAt } from '../records.ts';
import { storedPage } from './refreshes.ts';
import { revives } from './revival.ts';
import { hasLostNumbers, type StoredNumbers, storedNumbersOf } from './stored-numbers.ts';

/** S15. What the spoke knows of a hub whose history lacks its cursor. */
export interface Doubt {
  /** The hub's numbers of the origins whose loss is accepted. */
  readonly lowered: Numbers;
  readonly isRecalled: boolean;
}

export class LossAudit {
  /** The hub's word on further writes, as far as looked up. It pauses the link, but has the hub remove nothing. */
  readonly #told = new Map<Origin, StoredNumbers>();
  /** The documents of which the spoke may know more than the hub; undefined unless the hub asks for them. */
  readonly copies: Map<string, DocumentName> | undefined;
  /** The documents with copies that the spoke lacks. A copy has its source's dot, whether it is new or was removed. */
  readonly doubtful = new Map<string, DocumentName & { readonly fields: readonly string[] }>();
  readonly #prefix: Prefix;
  /** By collection, those that chose the documents which the spoke has. */
  readonly #filters: ReadonlyMap<string, ToldFilter>;
  readonly #revived = new Map<string, DocumentName>();

  /** False if the hub has the cursor. Then only writes that it had lost at an earlier cursor can revive something. */
  readonly #lacksCursor: boolean;

  /** @param doubt undefined if the hub has the cursor @returns undefined if nothing can come back */
  static of(prefix: Prefix, doubt?: Doubt): LossAudit | undefined {
    return doubt || hasLostNumbers(prefix) ? new LossAudit(prefix, doubt) : undefined;
  }

  private constructor(prefix: Prefix, doubt: Doubt | undefined) {
    const { comparedFilters, filters } = prefix.hub.settings;
    this.#prefix = prefix;
    this.#filters = filtersIn(comparedFilters ?? filters);
    this.#lacksCursor = doubt !== undefined;
    this.copies = doubt?.isRecalled ? new Map() : undefined;
  }

  /** A line for the operator; undefined if nothing would come back. */
  get problem(): string | undefined {
    const { size } = this.#revived;
    if (size === 0) return undefined;
    const names: string[] = [];
    for (const { collection, id } of this.#revived.values())
      if (names.push(`${collection} ${JSON.stringify(id)}`) === linkStatusLimits.namedDocuments) break;
    const more = size > names.length ? ` and ${size - names.length} more` : '';
    return `the hub has documents or values again that were removed or moved away: repeat that at the hub, or send acceptLoss to this spoke. They are in ${names.join(', ')}${more}`;
  }

  /** Inspects the pages that earlier connections have stored, which the hub does not send again. */
  *inspectStored(): Steps<void> {
    for (let page = 0; page < this.#prefix.hub.settings.stored; page += 1)
      yield* this.inspect(storedPage(this.#prefix, page).documents);
  }

  /** A later state of a document replaces the verdict on its earlier one. */
  *inspect(documents: readonly ListedDocument[]): Steps<void> {
    const { hub, unsettled } = this.#prefix;
    for (const { listed, ...name } of documents) {
      if (!isMissedIfLost(name.collection)) continue;
      yield;
      yield* unsettled.reach(hub, hub.settled);
      const own = this.#prefix.documents.peek(name.collection, name.id);
      const isRevived = typeof listed === 'object' && this.#isRevived(name, listed, own);
      if (isRevived) this.#revived.set(keyOf(name), name);
      else this.#revived.delete(keyOf(name));
      const isUndecided = this.#lacksCursor && !isRevived && typeof listed === 'object';
      const fields = isUndecided ? [...copiedIn(listed.root, own?.root)] : [];
      if (fields.length > 0) this.doubtful.set(keyOf(name), { ...name, fields });
      else this.doubtful.delete(keyOf(name));
      if (documentExists(own) || isRevived) this.copies?.set(keyOf(name), name);
    }
  }

  /** Under a filter, a document that the spoke lacks may only have left its scope. */
  provesRemoval({ collection }: DocumentName): boolean {
    const told = this.#filters.get(collection);
    return told !== undefined && told.filter === undefined;
  }

  readonly #isKnown = ({ origin, number }: DotName): boolean => {
    const { hub } = this.#prefix;
    const told = this.#told.getOrInsertComputed(origin, () => storedNumbersOf(this.#prefix, origin));
    const atCursor = Math.max(hub.number('seen', origin), hub.number('confirmed', origin), told.atCursor);
    return number <= atCursor ? this.#lacksCursor : number <= told.beforeLoss;
  };

  #isRevived(name: DocumentName, theirs: DocumentState, own: DocumentState | undefined): boolean {
    const { hub, unsettled } = this.#prefix;
    // A replay only takes known entries away, and a busy counter has a record for each write of the backlog.
    if (!revives(theirs, own?.root, this.#isKnown)) return false;
    let merged: DocumentState | undefined = theirs;
    for (const [count, index] of unsettled.touches(name)) {
      const record = count > hub.settled ? hub.record(count) : undefined;
      if (record) merged = replayed(merged, record, index);
    }
    if (merged === undefined || !revives(merged, own?.root, this.#isKnown)) return false;
    if (!this.#lacksCursor && documentExists(own)) return true;
    return (own !== undefined && stampsInNode(own.root).some(this.#isKnown)) || this.#wasInScope(name, theirs);
  }

  /** False for a document that a write after the cursor may have brought into the scope. */
  #wasInScope(name: DocumentName, state: DocumentState): boolean {
    const told = this.#filters.get(name.collection);
    if (!told?.filter) return told !== undefined;
    const { filter } = told;
    if ([state.lastWriter, ...stampsInNode(state.root)].every(this.#isKnown))
      return compileTold(told)({ ...name, state });
    if (!state.root.map?.presence.some(this.#isKnown)) return false;
    // R1. In a remnant of the old values, a condition on any other field is unknown.
    const remnant = withValuesAt(undefined, this.#knownValues(state.root, []));
    return remnant !== undefined && compileFilter({ kind: 'certain', filter })({ ...name, state: remnant });
  }

  *#knownValues(node: DocumentNode, path: Path): Generator<readonly [Path, Value]> {
    const [type, [only, sibling]] = [shownType(node), node.registers];
    if (type === 'REGISTER' && only && !sibling && this.#isKnown(only.stamp)) yield [path, only.value];
    if (type === 'MAP') for (const [key, child] of node.map ?? []) yield* this.#knownValues(child, [...path, key]);
  }
}
