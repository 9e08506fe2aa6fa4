/**
 * Postpones an operation that needs a document which only another site has. The link between the sites can be down for
 * days, so unrelated later operations overtake it and all that builds on it.
 */
import { moveLimits } from '../../../common/limits/moves.ts';
import { memoized } from '../../../common/memoized.ts';
import { lackIn } from '../../connection/request-error.ts';
import { HeldFootprints } from '../../device/held-footprints.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import { documentOf } from '../api/requests.ts';
import { isAwaited, unsentIn } from '../queue/awaited.ts';
import { type OperationQueue, type OperationWrite, operationIn } from '../queue/operation-queue.ts';
import type { ConfirmedCopy } from '../rows/confirmed-copy.ts';
import { namedRows } from '../seen/named-rows.ts';
import { hasRow } from './has-row.ts';

/** Each text in the operation's arguments may be an id, whatever its collection is. */
const idsNamedBy = memoized((write: OperationWrite): readonly string[] => {
  const { query, variables } = operationIn(write);
  return Array.from(namedRows({ document: documentOf(query), variables }, new Set([''])), ({ id }) => id);
});

export class PostponedOperations {
  readonly #queue: OperationQueue;
  readonly #copy: ConfirmedCopy;
  /** By the key of an operation that the site has put off: the timer of its next attempt. */
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();
  readonly #awaited = new Map<string, OperationWrite>();
  /** Undefined after a change. */
  #aside: ReadonlySet<string> | undefined;

  constructor(queue: OperationQueue, copy: ConfirmedCopy, signal: AbortSignal) {
    this.#queue = queue;
    this.#copy = copy;
    const unsubscribe = queue.store.subscribe((changes) => this.#writesChanged(changes));
    signal.addEventListener('abort', () => {
      unsubscribe();
      for (const timer of this.#timers.values()) clearTimeout(timer);
    });
  }

  isAside({ key }: OutboxWrite): boolean {
    if (this.#timers.size + this.#awaited.size === 0) return false;
    this.#aside ??= this.#findAside();
    return this.#aside.has(key);
  }

  #writesChanged(changes: WriteChanges): void {
    this.#aside = undefined;
    for (const [key, write] of changes) {
      if (write && isAwaited(write)) this.#awaited.set(key, write);
      else this.#awaited.delete(key);
      clearTimeout(this.#timers.get(key));
      this.#timers.delete(key);
      if (write?.state === 'deferred' && lackIn(write.errors) === 'document') this.#postpone(key);
    }
  }

  #postpone(key: string): void {
    const tryAgain = () => {
      this.#timers.delete(key);
      this.#aside = undefined;
      this.#queue.outbox.wake();
    };
    this.#timers.set(key, setTimeout(tryAgain, moveLimits.postponedMilliseconds));
  }

  #findAside(): ReadonlySet<string> {
    const decided = [...this.#awaited.values()].flatMap(({ footprint }) => footprint?.decides ?? []);
    // Operations at another site have created these rows, and this site has not taken them yet.
    const absent = new Set(decided.filter((row) => !hasRow(this.#copy, row)));
    const aside = new Set<string>();
    const held = new HeldFootprints();
    const heldIds = new Set<string>();
    const isHeldUp = (row: string) => absent.has(row) || heldIds.has(row.slice(row.indexOf(' ') + 1));
    for (const write of [...unsentIn(this.#queue)].sort(inOrder)) {
      const { key, footprint, hasNoEffect } = write;
      const rows = footprint ? [...footprint.changes, ...footprint.needs] : [];
      const mustWait = this.#timers.has(key) || rows.some(isHeldUp);
      const mayPass = footprint ? held.mayPass(footprint) : aside.size === 0;
      if (!mustWait && mayPass) continue;
      aside.add(key);
      // Nothing on the device builds on an operation without an effect. So one unknown barcode stops no other sale.
      if (hasNoEffect) for (const id of idsNamedBy(write)) heldIds.add(id);
      else held.add(footprint);
    }
    return aside;
  }
}
