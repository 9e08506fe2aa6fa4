/** What a transaction may ask about the log as it is now, beneath journaled and pending transactions and evictions. */

import { TokenUnreachableError } from '../../common/errors.ts';
import { touchPosition } from '../crdt/document.ts';
import type { LastWriter } from '../crdt/document-node.ts';
import { mayBeOf } from '../history/closed-logs.ts';
import type { Token } from '../names/causality-token.ts';
import { withoutForm } from '../query/filters/fields.ts';
import type { DocumentKey } from '../query/indexes/document-reader.ts';
import type { IndexedPath, SortedIndex } from '../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { filterOf } from '../sites/filters.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import { historySink } from '../versions.ts';

export class LoggedState {
  readonly #state: Pick<ReplicaState, 'prefix'>;

  constructor(state: Pick<ReplicaState, 'prefix'>) {
    this.#state = state;
  }

  get keepsHistory(): boolean {
    return this.#state.prefix.events.sinks.has(historySink);
  }

  /** Undefined if the index is not whole. */
  index(collection: string, path: Path): SortedIndex | undefined {
    return this.#state.prefix.documents.indexes.get(collection, path);
  }

  /** @see DocumentWriter.decides */
  decides(document: StoredDocument, paths: readonly Path[]): boolean {
    const { settings } = this.#state.prefix.hub;
    if (!settings.shared.includes(document.collection)) return true;
    const filter = filterOf(settings, document.collection);
    const isFixed = (path: Path) => filter?.fixed.some((fixed) => equalValues(withoutForm(fixed), path));
    return paths.some(isFixed) && filter?.isMatch(document) === true;
  }

  /** @see GuardedRun.isFromHub */
  isFromHub(collection: string): boolean {
    const { shared, adopting } = this.#state.prefix.hub.settings;
    return shared.includes(collection) && !adopting.includes(collection);
  }

  /** Has an index built next. @returns false if it is whole, or is not being built */
  hurry({ collection, path }: IndexedPath): boolean {
    return this.#state.prefix.documents.indexes.hurry(collection, path);
  }

  /** Whether an index is whole, or will be. */
  willHave(index: IndexedPath): boolean {
    return this.hurry(index) || this.index(index.collection, index.path) !== undefined;
  }

  /**
   * Whether a write is the document's last in the log, at a position that a token shows. The token may be ahead of
   * this replica: a write in between fails the transaction's condition, and is judged in the next run.
   * @throws {TokenUnreachableError}
   */
  isLastUpTo({ collection, id }: DocumentKey, { origin, number }: LastWriter, token: Token): boolean {
    const { prefix } = this.#state;
    if (!mayHave(prefix, token)) throw new TokenUnreachableError();
    const state = prefix.state(collection, id);
    if (state?.lastWriter.origin !== origin || state.lastWriter.number !== number) return false;
    const { log = token.log } = state.lastStamp;
    if (log === token.log) return touchPosition(state, log) <= token.position;
    return prefix.ancestry.get(token.log)?.has(log) ?? false;
  }
}

/** P100. False if a token is of another history, or too old to tell. */
function mayHave({ head, marks, storedMarks, closedLogs }: Prefix, token: Token): boolean {
  const { log, position, mark } = token;
  const known = log === head.log ? marks.at(position) : undefined;
  if (known !== undefined) return known.startsWith(mark);
  if (storedMarks.hasForgotten(token) || storedMarks.contradicts(token)) return false;
  return log === head.log || mayBeOf(closedLogs, log, position, mark);
}
