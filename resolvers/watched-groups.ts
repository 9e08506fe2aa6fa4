/**
 * A live aggregate whose selection reads other documents, such as the room in a group's key (L64).
 *
 * Each event has all groups in `changed`. So its execution reads all that the subscription shows, and a write that
 * outdates one of these reads causes the next event.
 */
import type { GuardedReplica } from '../access/live/guarded-replica.ts';
import { afterEvent } from '../access/live/joined-live.ts';
import { asError } from '../common/as-error.ts';
import { type GroupsChange, groupsIn } from '../replica/query/live/live-aggregate.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';
import { EventWatcher, type WatchedEvent } from './live-selection.ts';
import { QueryReads } from './query-reads.ts';
import type { EventExecution, Outcome } from './recording.ts';
import type { Merging, OpenSource, SourceListener } from './streams.ts';

type GroupsEvent = LiveEvent<GroupsChange>;

export interface GroupsOptions<Event> {
  readonly replica: GuardedReplica;
  open(next: (event: GroupsEvent) => void, ended: (error: Error) => void): OpenLiveQuery<GroupsChange>;
  shape(event: GroupsEvent, merged: number): Event;
}

export class WatchedGroups<Event extends GroupsEvent>
  extends EventWatcher
  implements OpenSource<Event>, Merging<Event>
{
  readonly #options: GroupsOptions<Event>;
  readonly #listener: SourceListener<Event>;
  readonly #live: OpenLiveQuery<GroupsChange>;
  #last: GroupsEvent;
  #count = 0;
  /** The reads of the newest event that has been executed. */
  #held: { readonly number: number; readonly reads: QueryReads } | undefined;
  #isOutdated = false;
  #isClosed = false;

  constructor(options: GroupsOptions<Event>, listener: SourceListener<Event>) {
    super();
    this.#options = options;
    this.#listener = listener;
    this.#live = options.open((event) => this.#tell(event), listener.ended);
    this.#last = this.#live.first();
  }

  get merging(): Merging<Event> {
    return this;
  }

  /** What the groups showed at a token's version is not known, so a subscription never resumes. */
  first(): Event {
    return this.#whole(this.#live.first(), 1);
  }

  since(missed: Event, _newest: Event, count: number): Event {
    return this.#whole(this.#since(missed), count);
  }

  async execute<Result extends Outcome>(event: WatchedEvent, execution: EventExecution<Result>): Promise<Result> {
    // Nobody asks whether users with other rights would read the same.
    if (execution.use) execution.use.isNoted = true;
    const ended = (error: unknown) => queueMicrotask(() => this.#end(error));
    const reads = new QueryReads(this.#options.replica, { outdated: () => this.#outdate(), ended });
    try {
      const result = await reads.execute({ ...execution, run: (context) => execution.run(context, event) });
      this.#hold(event.number, reads);
      return result;
    } catch (error) {
      reads[Symbol.dispose]();
      ended(error);
      throw error;
    }
  }

  adopt(): boolean {
    return false;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#held?.reads[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  /** Executions may overlap, and that of an older event may end last. */
  #hold(number: number, reads: QueryReads): void {
    const isNewest = !this.#isClosed && number >= (this.#held?.number ?? 0);
    (isNewest ? this.#held?.reads : reads)?.[Symbol.dispose]();
    if (isNewest) this.#held = { number, reads };
  }

  /** The same transaction may change a group too, and then has one event. */
  #outdate(): void {
    this.#isOutdated = true;
    queueMicrotask(() => {
      if (!this.#isOutdated || this.#isClosed) return;
      try {
        this.#tell(this.#since(afterEvent(this.#last)));
      } catch (error) {
        this.#end(error);
      }
    });
  }

  #tell(event: GroupsEvent): void {
    this.#isOutdated = false;
    this.#last = event;
    this.#count += 1;
    this.#listener.next(this.#whole(event, 1));
  }

  #since(missed: GroupsEvent): GroupsEvent {
    const changed = this.#live.since(missed);
    if (changed) return changed;
    const { token, writes, change } = this.#live.first();
    return {
      initial: false,
      token,
      writes: { after: missed.writes.after, upTo: writes.upTo },
      change: { before: missed.change.before, after: change.after, changed: [], removed: [] },
    };
  }

  #whole(event: GroupsEvent, merged: number): Event & WatchedEvent {
    const change = { ...event.change, changed: groupsIn(event.change.after), inserted: [] };
    return { ...this.#options.shape(event, merged), change, selection: this, number: this.#count };
  }

  #end(error: unknown): void {
    if (this.#isClosed) return;
    this[Symbol.dispose]();
    this.#listener.ended(asError(error));
  }
}
