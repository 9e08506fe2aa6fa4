/**
 * Gathers the failed requests of all replicas. The admin's replica writes a question into a system collection, each
 * other replica adds its list to that document, and the first removes it. So a failure alone never writes to the site.
 */
import { randomUUID } from 'node:crypto';
import { failureLimits } from '../../common/limits/inspection.ts';
import type { Logger } from '../../common/logger.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { ageOf, pause, type Timers } from '../../replica/environment/timers.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { ReplicaFailures, SiteMember } from '../../resolvers/inspection.ts';
import type { FailedRequests } from '../operation/failed-requests.ts';

/** A question has `askedAt`, and the JSON of each replica's list. The one who asks has an empty text. */
const collection = '__failureQuestions';
const keyOf = (replica: string): string => `of ${replica}`;
const membersOf = (question: StoredDocument | undefined) => (question && documentValue(question.state)) ?? {};

export interface SiteFailuresOptions {
  readonly failures: FailedRequests;
  readonly replica: Replica;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class SiteFailures {
  readonly #options: SiteFailuresOptions;
  /** Those who ask meanwhile share it. */
  #asking: Promise<ReturnType<typeof membersOf>> | undefined;
  #isAnswering = false;

  constructor(options: SiteFailuresOptions) {
    this.#options = options;
  }

  /** @param members this replica, then the others */
  async list([own, ...others]: readonly SiteMember[]): Promise<readonly ReplicaFailures[]> {
    const { failures, replica } = this.#options;
    const reachable = own?.state === 'CONNECTED' ? others.filter(({ state }) => state === 'CONNECTED') : [];
    if (reachable.length > 0) {
      this.#asking ??= this.#ask(reachable).finally(() => {
        this.#asking = undefined;
      });
    }
    const answers = await this.#asking;
    const ofOthers = others.map(({ id }) => {
      const json = answers?.[keyOf(id)];
      return { replica: id, requests: typeof json === 'string' ? JSON.parse(json) : undefined };
    });
    return [{ replica: replica.id, requests: failures.list() }, ...ofOthers];
  }

  /** Answers the open questions of others, and removes those that a crash has left. Call it each second. */
  answer(): void {
    const { failures, replica, timers } = this.#options;
    if (this.#isAnswering || !replica.status.ready || !replica.status.connected) return;
    using view = replica.read();
    const key = keyOf(replica.id);
    const isLeft = (question: StoredDocument) =>
      !(ageOf(Number(membersOf(question).askedAt), timers) < failureLimits.questionMilliseconds);
    const due = [...view.all(collection)].filter((question) => isLeft(question) || !(key in membersOf(question)));
    if (due.length === 0) return;
    const list = JSON.stringify(failures.list());
    this.#isAnswering = true;
    void this.#write((writer) => {
      for (const question of due) {
        if (isLeft(question)) writer.remove(collection, question.id);
        else if (writer.get(collection, question.id))
          writer.upsert(collection, question.id, { [key]: list }, 'MERGE', () => false);
      }
    }).then(() => {
      this.#isAnswering = false;
    });
  }

  async #ask(others: readonly SiteMember[]) {
    const { replica, timers } = this.#options;
    const { waitMilliseconds, lookMilliseconds } = failureLimits;
    const [id, question] = [randomUUID(), { askedAt: Math.floor(timers.now()), [keyOf(replica.id)]: '' }];
    if (!(await this.#write((writer) => writer.upsert(collection, id, question, 'MERGE', () => false)))) return {};
    for (let waited = 0; ; waited += lookMilliseconds) {
      await pause(timers, lookMilliseconds);
      using view = replica.read();
      const answers = membersOf(view.get(collection, id));
      if (waited < waitMilliseconds && !others.every((other) => keyOf(other.id) in answers)) continue;
      await this.#write((writer) => writer.remove(collection, id));
      return answers;
    }
  }

  /** Never rejects: a replica that cannot write still shows its own list. @returns whether it has written */
  async #write(write: (writer: DocumentWriter) => unknown): Promise<boolean> {
    const { replica, logger } = this.#options;
    try {
      const transaction = replica.begin();
      using _ = { [Symbol.dispose]: () => transaction.close() };
      transaction.request((writer) => {
        write(writer);
        return [];
      });
      (await replica.commit(transaction)).again?.close();
      return true;
    } catch (err) {
      logger.warn({ err }, 'the replicas could not exchange their failed requests');
      return false;
    }
  }
}
