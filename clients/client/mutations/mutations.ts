/** The mutations of one user in one tab. It starts a state machine for each call, and passes the outbox's news on. */
import { Lock } from '../../connection/lock.ts';
import { newKey } from '../../connection/random.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import { checkedFlag, checkedWaitFor } from '../api/checks.ts';
import type { ClientRequest } from '../api/requests.ts';
import { resultFrom } from '../api/results.ts';
import type { OperationOptions, Result } from '../api/types.ts';
import { resolveFileUrls } from '../link/server-file-urls.ts';
import { Cancellations } from '../queue/cancellations.ts';
import { operationIn } from '../queue/operation-queue.ts';
import { renewLiveAnswers } from '../seen/renewal.ts';
import { type Call, hasUnseenChanges } from './draft.ts';
import type { MutationDevice, MutationSession, MutationsOptions } from './host.ts';
import { Mutation, type MutationHost } from './mutation.ts';
import { RefusedList } from './refused-list.ts';
import { UnsentList } from './unsent-list.ts';

export class Mutations {
  readonly #host: MutationHost;
  /** By key, the mutations that were called in this tab and have not ended. */
  readonly #running = new Map<string, Mutation>();

  constructor(options: MutationsOptions) {
    const { storage, link } = options;
    this.#host = {
      ...options,
      device: undefined,
      starts: new Lock(),
      sends: new Lock(),
      memoryName: newKey(),
      ended: (key) => this.#running.delete(key),
    };
    const unsubscribe = storage.subscribe(() => {
      if (storage.get().kind !== 'hanging') return;
      for (const mutation of this.#running.values()) mutation.send({ kind: 'storageHung' });
    });
    link.signal.addEventListener('abort', unsubscribe);
  }

  /** Call it once the session has opened. Until then, mutations go from memory. */
  attach(device: MutationDevice): void {
    const { session } = device;
    const { queue } = session;
    this.#host.device = device;
    queue.listener = {
      answered: (key, answer) => {
        resolveFileUrls(answer, this.#host.link.connection);
        this.#running.get(key)?.send({ kind: 'answered', result: resultFrom('server', answer) });
      },
      committed: (key) => this.#running.get(key)?.send({ kind: 'committed' }),
    };
    new Cancellations(queue, session.signal).follow();
    const report = this.#reporter(session);
    queue.store.subscribe((changes, isCleared) => {
      for (const [key, write] of changes) {
        if (isCleared || session.isCleared) this.#running.get(key)?.send({ kind: 'cleared' });
        this.#running.get(key)?.recordChanged(write);
      }
      session.shown.remove(...[...changes.keys()].filter((key) => changes.get(key)?.state === 'refused'));
      if ([...changes.values()].some(hasUnseenChanges)) void renewLiveAnswers(session);
      report(changes);
    });
    queue.store.error.subscribe(() => report(new Map()));
  }

  /** Resolves once each mutation so far shows on the device, or has taken another way. It never waits for a hang. */
  settled(): Promise<void> {
    return this.#host.starts.settled();
  }

  /** Resolves once each mutation so far is in the storage, or has taken another way. */
  stored(): Promise<void> {
    return this.#host.sends.settled();
  }

  /** @param replaced the refused mutation that this one retries @throws {RequestError} an option is wrong */
  async run(request: ClientRequest, options: OperationOptions = {}, replaced?: OutboxWrite): Promise<Result> {
    const { defaults } = this.#host;
    const call: Call = {
      request,
      replaced,
      key: newKey(),
      seed: replaced ? operationIn(replaced).extensions.device.seed : newKey(),
      basedOn: options.basedOn,
      onShown: options.onShown,
      waitFor: checkedWaitFor(options.waitFor) ?? defaults.waitFor,
      listRefusals: checkedFlag('listRefusals', options.listRefusals) ?? defaults.listRefusals,
    };
    return await new Promise((resolve) => this.#running.set(call.key, new Mutation(call, this.#host, resolve)));
  }

  /** @returns a function that brings the status up to date with changes of the outbox */
  #reporter({ status, queue, signal }: MutationSession): (changes: WriteChanges) => void {
    const part = status.part();
    const unsent = new UnsentList(queue.store, signal);
    const refused = new RefusedList({
      queue,
      isHidden: (key) => this.#running.get(key)?.hidesRefusal === true,
      retry: (request, replaced) => this.run(request, {}, replaced),
    });
    return (changes) => {
      unsent.update(changes);
      refused.update(changes);
      const error = queue.store.error.get() ?? unsent.error;
      part.set({ waiting: unsent.list.length, unsent: unsent.list, refused: refused.list, error });
    };
  }
}
