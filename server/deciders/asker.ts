/** S42. Asks the deciders for what a transaction lacks. The requests travel as documents, so any replica can ask. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Errand } from '../../replica/transaction.ts';
import { hubSite, idOfKey, putRecord, type Read, recordIn, tagsOf } from '../../resolvers/constraints/deciders.ts';
import {
  answersCollection,
  answerTo,
  isReserved,
  type OwnSite,
  requestsCollection,
  type Wanted,
} from '../../resolvers/constraints/key-requests.ts';
import { hubLinkCollection, spokeLinksCollection } from '../../resolvers/link-status.ts';
import { watch, writeEach } from './records.ts';

/** The requests that each replica has made. With the time and its id, the count names a request. */
const counts = new WeakMap<Replica, number>();

const watched = [requestsCollection, answersCollection, hubLinkCollection, spokeLinksCollection];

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
    const { linkMilliseconds, answerMilliseconds } = limits.deciders;
    let sent: readonly (Wanted['requests'][number] & { readonly id: string })[] = [];
    const run = async (timers: Timers) => {
      // A request that waited out a cut in a backlog could use up a number.
      const deciders = [...new Map(requests.map((request) => [request.decider, request])).values()];
      const away = await this.#await(timers, linkMilliseconds, deciders, (read, { decider }) =>
        from === hubSite ? this.#reaches(read, decider) : !isDown(read, hubLinkCollection, from),
      );
      if (away) throw unavailable(away.key, from, away.decider, 'cannot be reached');
      const at = Math.floor(timers.now());
      sent = requests.map((request) => ({ ...request, id: this.#nextId(at) }));
      await writeEach(replica, sent, (writer, { id, key, values, count, holders }) => {
        const fields = { from, at, key: idOfKey(key), tags: tagsOf(key, values), values, count, holders };
        putRecord(writer, requestsCollection, id, fields);
      });
      const open = await this.#await(timers, answerMilliseconds, sent, (read, request) => {
        const answer = answerTo(read, request.id, request);
        if (answer) answered(request, answer);
        return answer !== undefined;
      });
      if (open) throw unavailable(open.key, from, open.decider, 'has not answered');
      const held = await this.#await(
        timers,
        answerMilliseconds,
        reserved,
        (read, { key, values }) => !isReserved(read, key, values),
      );
      if (held)
        throw new StoreUnavailableError(
          `a write at another site has reserved this ${inWords(held.key)}, and its outcome has not arrived`,
          { retry: 'same' },
        );
    };
    // S43. If the removal fails, the site removes the requests when they are old.
    const end = () =>
      void writeEach(replica, sent, (writer, { id }) => writer.remove(requestsCollection, id)).catch(() => {});
    return { run, end };
  }

  #reaches(read: Read, spoke: string): boolean {
    return (
      !isDown(read, spokeLinksCollection, spoke) || this.#replica.spokes.connected.some(({ name }) => name === spoke)
    );
  }

  /** The ids sort as they were made, so a decider serves the requests of one transaction together. */
  #nextId(milliseconds: number): string {
    const count = (counts.get(this.#replica) ?? 0) + 1;
    counts.set(this.#replica, count);
    return `${milliseconds}:${this.#replica.id}:${count.toString(16).padStart(12, '0')}`;
  }

  /** Waits for one item after the other. @returns the item for which it has waited too long, if any */
  async #await<Item>(
    timers: Timers,
    milliseconds: number,
    items: readonly Item[],
    isDone: (read: Read, item: Item) => boolean,
  ): Promise<Item | undefined> {
    const replica = this.#replica;
    const holds = (item: Item) => {
      using view = replica.read();
      return replica.isWhole && isDone(view.get.bind(view), item);
    };
    let wake = () => {};
    using _watch = watch(replica, watched, () => wake());
    for (const item of items) {
      if (holds(item)) continue;
      let isLate = false;
      using _timer = timers.after(milliseconds, () => {
        isLate = true;
        wake();
      });
      do {
        if (isLate) return item;
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      } while (!holds(item));
    }
    return undefined;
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
