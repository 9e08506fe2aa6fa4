/** The events of a copy: an unordered subscription that delivers only edits, and holds no result. */

import { changeOfEdits, type Edits } from '../access/live/copy-edits.ts';
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import type { CopyListener, LiveCopy } from '../access/live/live-copy.ts';
import type { ReadFrom } from '../access/rule-filter.ts';
import { asError } from '../common/as-error.ts';
import { liveLimits } from '../common/limits/live-queries.ts';
import { memoized } from '../common/memoized.ts';
import type { SharedSteps, Steps } from '../replica/environment/turns.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { LiveResult, Merging, OpenSource, SourceListener } from './streams.ts';

/** Leads from an event to the later ones, so only a reader who has missed that event keeps them in memory. */
interface Link {
  /** Undefined if a reader who lacks them needs the whole result. */
  edits: Edits | undefined;
  next: Link | undefined;
}

interface CopyEvent extends LiveResult {
  readonly link?: Link | undefined;
}

const changeOf = memoized((edits: Edits) => changeOfEdits([edits]));
const noWrites = { after: 0, upTo: 0 };

/** Reads what the first event needs, at the client's cost. @throws {PayloadTooLargeError} */
export function* preparedCopy(replica: GuardedReplica, query: ReadFrom, after: string | undefined): Steps<Disposable> {
  const copy = replica.copy(query, { edited() {}, ended() {} });
  const token = replica.known(after);
  try {
    const whole: SharedSteps<ResultChange> | undefined = token && copy.since(token) ? undefined : copy.whole();
    if (whole !== undefined) yield* whole.all();
    return Object.assign({ [Symbol.dispose]: () => copy[Symbol.dispose]() }, { whole });
  } catch (error) {
    copy[Symbol.dispose]();
    throw error;
  }
}

export class CopySource implements OpenSource<CopyEvent>, Merging<CopyEvent>, CopyListener {
  readonly #replica: GuardedReplica;
  readonly #collection: string;
  readonly #listener: SourceListener<CopyEvent>;
  readonly #copy: LiveCopy;
  #newest: Link | undefined;
  /** The links are cut here once `liveLimits.liveDocuments` edits have followed. */
  #mark: WeakRef<Link> | undefined;
  #sinceMark = 0;

  constructor(replica: GuardedReplica, query: ReadFrom, listener: SourceListener<CopyEvent>) {
    this.#replica = replica;
    this.#collection = query.collection;
    this.#listener = listener;
    this.#copy = replica.copy(query, this);
  }

  get merging(): Merging<CopyEvent> {
    return this;
  }

  first(after: string | undefined): CopyEvent {
    const token = this.#replica.known(after);
    const change = token && this.#copy.since(token);
    return change ? this.#event(change) : this.#whole();
  }

  unchanged(): CopyEvent | undefined {
    const change = this.#copy.since(this.#replica.token);
    return change && this.#event(change);
  }

  since(missed: CopyEvent, _newest: CopyEvent, merged: number): CopyEvent | undefined {
    const versions: Edits[] = [];
    for (let { link } = missed; link !== undefined; link = link.next) {
      if (link.edits === undefined) return { ...this.#whole(), merged };
      versions.push(link.edits);
    }
    const change = changeOfEdits(versions);
    const isEmpty = change.inserted.length + change.updated.length + change.removed.length === 0;
    return isEmpty ? undefined : { ...this.#event(change), merged };
  }

  edited(edits: Edits | undefined): void {
    const link: Link = { edits, next: undefined };
    if (this.#newest !== undefined) this.#newest.next = link;
    this.#newest = link;
    this.#sinceMark += edits?.length ?? 1;
    if (this.#sinceMark > liveLimits.liveDocuments) {
      Object.assign(this.#mark?.deref() ?? {}, { edits: undefined, next: undefined });
      [this.#mark, this.#sinceMark] = [new WeakRef(link), 0];
    }
    this.#listener.next(edits ? this.#event(changeOf(edits), link) : { ...this.#whole(), link });
  }

  ended(error: Error): void {
    this.#listener.ended(error);
  }

  [Symbol.dispose](): void {
    this.#copy[Symbol.dispose]();
  }

  #event(change: ResultChange, link?: Link): CopyEvent {
    const { token } = this.#replica;
    return { initial: false, change, token, writes: noWrites, collection: this.#collection, merged: 1, link };
  }

  #whole(): CopyEvent {
    const read = async () => await this.#replica.turns.run(this.#copy.whole().all());
    const loading = read();
    loading.catch((error: unknown) => this.#copy.fail(asError(error)));
    return { ...this.#event(changeOfEdits([])), initial: true, loading };
  }
}
