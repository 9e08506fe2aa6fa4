/** S42. Asks the deciders for what a transaction lacks. The requests travel as documents, so any replica can ask. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { deciderLimits } from '../../common/limits/unique-values.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Errand } from '../../replica/transaction.ts';
import { blocksCollection } from '../../resolvers/constraints/blocks.ts';
import { hubSite, idOfKey, putRecord, type Read, recordIn, tagsOf } from '../../resolvers/constraints/deciders.ts';
import {
  answersCollection,
  answerTo,
  isReserved,
  type KeyAnswer,
  type OwnSite,
  requestsCollection,
  type Wanted,
} from '../../resolvers/constraints/key-requests.ts';
import { hubLinkCollection, spokeLinksCollection } from '../../resolvers/link-status.ts';
import { watch, writeEach } from './records.ts';

/** The requests that each replica has made. With the time and its id, the count names a request. */
const counts = new WeakMap<Replica, number>();

type Request = Wanted['requests'][number];

interface Waiting {
  readonly milliseconds: number;
  /** Only a change of these documents calls for another test, so waiting writes do not wake each other. */
  readonly collection: string;
  readonly filter?: Filter;
  holds(read: Read): boolean;
}

export class Asker implements OwnSite {
  readonly #replica: Replica;
  readonly #hasSpokes: boolean;

  constructor(replica: Replica, { spokes }: Pick<Definitions, 'spokes'>) {
    this.#replica = replica;
    this.#hasSpokes = spokes !== undefined;
  }

  get name(): string | undefined {
    return this.#replica.hub.status?.name ?? (this.#hasSpokes ? hubSite : undefined);
  }

  errandFor({ requests, reserved, answered }: Wanted): Errand {
    const [replica, from] = [this.#replica, this.name ?? hubSite];
    let sent: readonly (Request & { readonly id: string })[] = [];
    const run = async (timers: Timers) => {
      for (const request of new Map(requests.map((one) => [one.decider, one])).values())
        await this.#awaitLink(timers, from, request);
      const at = Math.floor(timers.now());
      sent = requests.map((request) => ({ ...request, id: this.#nextId(at) }));
      await writeEach(replica, sent, (writer, { id, key, values, count, holders, order }) => {
        const fields = { from, at, key: idOfKey(key), tags: tagsOf(key, values), values, count, holders };
        putRecord(writer, requestsCollection, id, order ? { ...fields, order } : fields);
      });
      for (const request of sent) answered(request, await this.#awaitAnswer(timers, from, request));
      for (const values of reserved) await this.#awaitRelease(timers, values);
    };
    // S43. If the removal fails, the site removes the requests when they are old.
    const end = () =>
      void writeEach(replica, sent, (writer, { id }) => writer.remove(requestsCollection, id)).catch(() => {});
    return { run, end };
  }

  /** A conditional write is answered only once the replica has applied the log up to it. */
  catchUp(done: () => void): Errand {
    const replica = this.#replica;
    const run = async (timers: Timers) => {
      await writeEach(replica, ['barrier'], (writer, id) => {
        writer.require(blocksCollection, id);
        putRecord(writer, blocksCollection, id, { at: Math.floor(timers.now()) });
      });
      done();
    };
    return { run, end() {} };
  }

  /** A request that waited out a cut in a backlog could use up a number. */
  async #awaitLink(timers: Timers, from: string, { key, decider }: Request): Promise<void> {
    const [collection, spoke] = from === hubSite ? [spokeLinksCollection, decider] : [hubLinkCollection, from];
    const holds = (read: Read) =>
      !isDown(read, collection, spoke) || this.#replica.spokes.connected.some(({ name }) => name === spoke);
    if (!(await this.#until(timers, { milliseconds: deciderLimits.linkMilliseconds, collection, holds })))
      throw unavailable(key, from, decider, 'cannot be reached');
  }

  async #awaitAnswer(timers: Timers, from: string, request: Request & { readonly id: string }): Promise<KeyAnswer> {
    let answer: KeyAnswer | undefined;
    await this.#until(timers, {
      milliseconds: deciderLimits.answerMilliseconds,
      collection: answersCollection,
      filter: { kind: 'eq', path: ['request'], value: request.id },
      holds(read) {
        answer = answerTo(read, request.id, request);
        return answer !== undefined;
      },
    });
    if (answer === undefined) throw unavailable(request.key, from, request.decider, 'has not answered');
    return answer;
  }

  async #awaitRelease(timers: Timers, { key, values }: Wanted['reserved'][number]): Promise<void> {
    // S13. A large refresh may take the request away before it brings the document.
    const holds = (read: Read) => this.#replica.isWhole && !isReserved(read, key, values);
    const milliseconds = deciderLimits.answerMilliseconds;
    if (await this.#until(timers, { milliseconds, collection: requestsCollection, holds })) return;
    const problem = `a write at another site has reserved this ${inWords(key)}, and its outcome has not arrived`;
    throw new StoreUnavailableError(problem, { retry: 'same' });
  }

  /** The ids sort as they were made, so a decider serves the requests of one transaction together. */
  #nextId(milliseconds: number): string {
    const count = (counts.get(this.#replica) ?? 0) + 1;
    counts.set(this.#replica, count);
    return `${milliseconds}:${this.#replica.id}:${count.toString(16).padStart(12, '0')}`;
  }

  /** @returns false if the time has run out */
  async #until(timers: Timers, { milliseconds, collection, filter, holds }: Waiting): Promise<boolean> {
    const isDone = () => {
      using view = this.#replica.read();
      return holds(view.get.bind(view));
    };
    if (isDone()) return true;
    let isLate = false;
    let wake = () => {};
    using _watch = watch(this.#replica, [collection], () => wake(), filter);
    using _timer = timers.after(milliseconds, () => {
      isLate = true;
      wake();
    });
    while (!isLate) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      if (isDone()) return true;
    }
    return false;
  }
}

/** False also before the first record of a link. */
function isDown(read: Read, collection: string, spoke: string): boolean {
  const link = read(collection, spoke);
  return link !== undefined && ['OFFLINE', 'PAUSED'].includes(String(recordIn(link).state));
}

const inWords = (key: UniqueKey): string => `${namesOf(key).join(' and ')} of ${key.collection}`;

function unavailable(key: UniqueKey, from: string, decider: string, problem: string): StoreUnavailableError {
  const site = from === hubSite ? `the spoke ${decider}` : 'another site';
  return new StoreUnavailableError(`${site} decides this ${inWords(key)}, and ${problem}`, { retry: 'same' });
}
