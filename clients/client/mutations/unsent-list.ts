/** The list `status.unsent`. An entry stays the same object until its error changes, which spares renders. */
import { getOperationAST } from 'graphql';
import { ignore } from '../../../common/ignore.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import type { UnsentOperation } from '../../connection/status.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { cancelled, isRefusedForCertain, isUntried } from '../../outbox/transitions.ts';
import { placeAmong } from '../../outbox/write-queue.ts';
import type { WriteChanges, WriteStore } from '../../outbox/write-store.ts';
import { StorageError } from '../../storage/storage.ts';
import { documentOf } from '../api/requests.ts';
import { overdueCode } from '../link/overdue.ts';
import { receiptOfCancelled } from '../queue/cancellations.ts';
import { operationIn } from '../queue/operation-queue.ts';

/** A listed mutation. It outlives its place in the list, so that a late `cancel` knows how the mutation ended. */
interface Listed {
  write: OutboxWrite;
  /** They are called once the mutation has stopped waiting, or the session has ended. */
  readonly waiters: (() => void)[];
}

const undecided =
  'the client was closed, or its user has left, before the mutation was cancelled: see status.unsent at the next start';

const blockageCodes: ReadonlySet<unknown> = new Set(['REQUEST_BLOCKED', overdueCode]);

/**
 * The errors that explain why a mutation holds up the outbox. Tabs that do not send learn them from the stored record.
 */
function obstacleOf({ errors, lastErrors }: OutboxWrite): OutboxWrite['errors'] {
  return errors ?? (blockageCodes.has(lastErrors?.[0]?.extensions?.code) ? lastErrors : undefined);
}

const errorsOf = ({ errors, lastErrors }: OutboxWrite) => errors ?? lastErrors;

/** The members that `unsent` and `refused` share. */
export function descriptionOf(write: OutboxWrite) {
  const { query, operationName, variables } = operationIn(write);
  return {
    id: write.key,
    document: query,
    operationName: operationName ?? getOperationAST(documentOf(query))?.name?.value,
    variables,
  };
}

export class UnsentList {
  list: readonly UnsentOperation[] = [];
  readonly #store: WriteStore;
  readonly #signal: AbortSignal;
  readonly #listedByKey = new Map<string, Listed>();
  /** In the order of `list`. */
  readonly #writes: OutboxWrite[] = [];
  /** The mutation whose error the status shows. */
  #obstructed: OutboxWrite | undefined;
  /** The cancellations of one synchronous run share a transaction. */
  #marking: { readonly keys: Set<string>; readonly stored: Promise<unknown> } | undefined;

  constructor(store: WriteStore, signal: AbortSignal) {
    this.#store = store;
    this.#signal = signal;
    signal.addEventListener('abort', () => this.#listedByKey.forEach(wake));
  }

  get error(): RequestError | undefined {
    const errors = this.#obstructed && obstacleOf(this.#obstructed);
    return errors && new RequestError(errors);
  }

  update(changes: WriteChanges): void {
    // The app may hold the present list, so the first change copies it.
    let copy: UnsentOperation[] | undefined;
    const edit = () => (copy ??= this.list.slice());
    for (const [key, write] of changes) this.#change(key, write, edit);
    this.list = copy ?? this.list;
    this.#findObstructed(changes);
  }

  #change(key: string, write: OutboxWrite | undefined, edit: () => UnsentOperation[]): void {
    const listed = this.#listedByKey.get(key);
    const waits = write !== undefined && !isJudged(write);
    if (listed === undefined) {
      if (waits) this.#insert(edit(), { write, waiters: [] });
      return;
    }
    const former = listed.write;
    listed.write = write ?? former;
    if (waits && errorsOf(write)?.[0]?.message === errorsOf(former)?.[0]?.message) return;
    this.#remove(edit(), former);
    if (waits) this.#insert(edit(), listed);
    else wake(listed);
  }

  /** The whole list is searched only if the obstructed mutation itself has changed. */
  #findObstructed(changes: WriteChanges): void {
    const former = this.#obstructed;
    if (former !== undefined && !changes.has(former.key)) return;
    const keys = former === undefined ? [...changes.keys()] : this.#writes.map(({ key }) => key);
    const writes = keys.map((key) => this.#listedByKey.get(key)?.write);
    this.#obstructed = writes.find((write) => write && obstacleOf(write));
  }

  #insert(list: UnsentOperation[], listed: Listed): void {
    const place = placeAmong(this.#writes, listed.write);
    this.#listedByKey.set(listed.write.key, listed);
    this.#writes.splice(place, 0, listed.write);
    list.splice(place, 0, this.#entryOf(listed));
  }

  #remove(list: UnsentOperation[], write: OutboxWrite): void {
    const place = placeAmong(this.#writes, write);
    this.#listedByKey.delete(write.key);
    this.#writes.splice(place, 1);
    list.splice(place, 1);
  }

  #entryOf(listed: Listed): UnsentOperation {
    const { write } = listed;
    const errors = errorsOf(write);
    return {
      ...descriptionOf(write),
      queuedAt: Math.floor(write.request?.causality?.writtenAt ?? write.made.last),
      error: errors && new RequestError(errors),
      cancel: () => {
        const outcome = this.#cancel(listed);
        // An app that does not await the outcome may close the client first.
        outcome.catch(ignore);
        return outcome;
      },
    };
  }

  async #cancel(listed: Listed): Promise<boolean> {
    const { key } = listed.write;
    const isOpen = () => this.#listedByKey.has(key) && !this.#signal.aborted;
    if (isOpen()) await this.#mark(key);
    if (isOpen() && !listed.write.isCancelling)
      throw new StorageError('the storage has failed', 'The mutation still waits: cancel it again');
    if (isOpen()) await new Promise<void>((resolve) => listed.waiters.push(resolve));
    if (isJudged(listed.write)) return isRefusedForCertain(listed.write);
    if (this.#listedByKey.has(key)) throw new RequestError(temporaryErrors('OUTCOME_UNKNOWN', undecided));
    return await this.#store.hasReceipt(receiptOfCancelled(key));
  }

  #mark(key: string): Promise<unknown> {
    if (this.#marking === undefined) {
      const keys = new Set<string>();
      this.#marking = { keys, stored: Promise.resolve().then(() => this.#storeMarks([...keys])) };
    }
    this.#marking.keys.add(key);
    return this.#marking.stored;
  }

  #storeMarks(keys: readonly string[]): Promise<unknown> {
    this.#marking = undefined;
    // Only this tab's copy knows of an attempt that was made while the storage failed.
    const latest = (stored: OutboxWrite) =>
      isUntried(stored) ? (this.#store.writes.get(stored.key) ?? stored) : stored;
    const mark = (writes: readonly OutboxWrite[]) =>
      new Map(writes.map((write) => [write.key, cancelled(latest(write))]));
    return this.#store.update(keys, mark, { mustStore: true });
  }
}

function wake({ waiters }: Listed): void {
  for (const waiter of waiters.splice(0)) waiter();
}
