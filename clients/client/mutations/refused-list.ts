/** The list `status.refused`. It keeps the input of each refused mutation until the app retries or dismisses it. */
import { badInput, RequestError } from '../../connection/request-error.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { isCancelled } from '../../outbox/transitions.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import { type ClientRequest, requestOf } from '../api/requests.ts';
import { failure } from '../api/results.ts';
import type { RefusedOperation, Result } from '../api/types.ts';
import { withoutErased } from '../queue/erased-operation.ts';
import { fileIdsOf, type OperationQueue, operationIn } from '../queue/operation-queue.ts';
import { descriptionOf } from './unsent-list.ts';
import { resolverResultOf } from './verdict.ts';

export interface RefusedListOptions {
  readonly queue: OperationQueue;
  /** Whether the mutation's caller gets the refusal, and has asked not to list it. */
  isHidden(key: string): boolean;
  retry(request: ClientRequest, replaced: OutboxWrite): Promise<Result>;
}

interface Listed {
  readonly write: OutboxWrite;
  readonly entry: RefusedOperation;
}

export class RefusedList {
  list: readonly RefusedOperation[] = [];
  readonly #options: RefusedListOptions;
  readonly #listedByKey = new Map<string, Listed>();

  constructor(options: RefusedListOptions) {
    this.#options = options;
  }

  update(changes: WriteChanges): void {
    let hasChanged = false;
    for (const [key, write] of changes) {
      const change = write?.state === 'refused' ? this.#add(write) : this.#listedByKey.delete(key);
      hasChanged ||= change;
    }
    if (!hasChanged) return;
    const sorted = [...this.#listedByKey.values()].sort((one, other) => inOrder(one.write, other.write));
    this.list = sorted.map(({ entry }) => entry);
  }

  /** @returns whether the list has a new entry */
  #add(write: OutboxWrite): boolean {
    const { key } = write;
    const { queue, isHidden } = this.#options;
    if (this.#listedByKey.has(key) || isHidden(key) || isCancelled(write)) return false;
    const blank = withoutErased(write);
    this.#listedByKey.set(key, { write, entry: this.#entryOf(blank ?? write) });
    if (blank) void queue.store.update([key], (stored) => new Map(stored.map(() => [key, blank])));
    return true;
  }

  #entryOf(write: OutboxWrite): RefusedOperation {
    const { key, collection, errors = [] } = write;
    const { query, operationName, variables, extensions } = operationIn(write);
    const naming = { operationName, documentId: extensions.trusted === true ? undefined : extensions.trusted };
    // The entry stays listed until its retry is stored or committed, so a double click could make it twice.
    let isRetrying = false;
    const retry = async (given: unknown, document: unknown) => {
      const options = { ...(document === undefined && naming), headers: write.request?.headers };
      const request = requestOf(document ?? query, given, options, 'with files');
      if (isRetrying || !this.#listedByKey.has(key))
        throw badInput('retry: this entry is retried or dismissed already');
      isRetrying = true;
      return await this.#options.retry(request, write).finally(() => {
        isRetrying = false;
      });
    };
    return {
      ...descriptionOf(write),
      collection,
      rows: [],
      error: new RequestError(errors),
      result: resolverResultOf(write),
      dismiss: () => this.#options.queue.outbox.dismiss(key),
      files: fileIdsOf(write),
      retry: (given = variables, document = undefined) => retry(given, document).catch(failure),
    };
  }
}
