/** S42. How a commit asks another site: it waits for the link, names its requests, and waits for the answers. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { deciderLimits } from '../../common/limits/unique-values.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { Replica } from '../../replica/replica.ts';
import { hubSite, type Read, recordIn } from '../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { hubLinkCollection, spokeLinksCollection } from '../../resolvers/link-status.ts';
import { watch, writeEach } from './records.ts';

/** The requests that each replica has made. With the time and its id, the count names a request. */
const counts = new WeakMap<Replica, number>();

/** Whom a site asks, and about what. */
export interface Question {
  readonly decider: string;
  /** What the decider decides, as errors name it. */
  readonly subject: string;
}

interface Waiting {
  readonly milliseconds: number;
  /** Only a change of these documents calls for another test, so waiting writes do not wake each other. */
  readonly collection: string;
  readonly filter?: Filter;
  holds(read: Read): boolean;
}

export class Asking {
  readonly #replica: Replica;
  readonly #timers: Timers;
  readonly #from: string;

  /** @param from the name of this site */
  constructor(replica: Replica, timers: Timers, from: string) {
    this.#replica = replica;
    this.#timers = timers;
    this.#from = from;
  }

  /** A request that waited out a cut in a backlog could use up a number. @throws {StoreUnavailableError} */
  async awaitLinks(questions: readonly Question[]): Promise<void> {
    const from = this.#from;
    for (const question of new Map(questions.map((one) => [one.decider, one])).values()) {
      const [collection, spoke] =
        from === hubSite ? [spokeLinksCollection, question.decider] : [hubLinkCollection, from];
      const holds = (read: Read) =>
        !isDown(read, collection, spoke) || this.#replica.spokes.connected.some(({ name }) => name === spoke);
      if (!(await this.#until({ milliseconds: deciderLimits.linkMilliseconds, collection, holds })))
        throw this.#unavailable(question, 'cannot be reached');
    }
  }

  /** The ids sort as they were made, so a decider serves the requests of one transaction together. */
  nextId(milliseconds: number): string {
    const count = (counts.get(this.#replica) ?? 0) + 1;
    counts.set(this.#replica, count);
    return `${milliseconds}:${this.#replica.id}:${count.toString(16).padStart(12, '0')}`;
  }

  /** @param find returns undefined while there is no answer @throws {StoreUnavailableError} */
  async awaitAnswer<Answer>(id: string, question: Question, find: (read: Read) => Answer | undefined): Promise<Answer> {
    let answer: Answer | undefined;
    await this.#until({
      milliseconds: deciderLimits.answerMilliseconds,
      collection: answersCollection,
      filter: { kind: 'eq', path: ['request'], value: id },
      holds(read) {
        answer = find(read);
        return answer !== undefined;
      },
    });
    if (answer === undefined) throw this.#unavailable(question, 'has not answered');
    return answer;
  }

  /** Waits until this site has the outcome of a write that it has granted. @throws {StoreUnavailableError} */
  async awaitRelease(subject: string, isReserved: (read: Read) => boolean): Promise<void> {
    // A large refresh may take the request away before it brings the document.
    const holds = (read: Read) => this.#replica.isWhole && !isReserved(read);
    const milliseconds = deciderLimits.answerMilliseconds;
    if (await this.#until({ milliseconds, collection: requestsCollection, holds })) return;
    const problem = `a write at another site has reserved ${subject}, and its outcome has not arrived`;
    throw new StoreUnavailableError(problem, { retry: 'same' });
  }

  #unavailable({ decider, subject }: Question, problem: string): StoreUnavailableError {
    const site = this.#from === hubSite ? `the spoke ${decider}` : 'another site';
    return new StoreUnavailableError(`${site} decides ${subject}, and ${problem}`, { retry: 'same' });
  }

  /** @returns false if the time has run out */
  async #until({ milliseconds, collection, filter, holds }: Waiting): Promise<boolean> {
    const isDone = () => {
      using view = this.#replica.read();
      return holds(view.get.bind(view));
    };
    if (isDone()) return true;
    let isLate = false;
    let wake = () => {};
    using _watch = watch(this.#replica, [collection], () => wake(), filter);
    using _timer = this.#timers.after(milliseconds, () => {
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

/** If the removal fails, the site removes the requests when they are old. */
export function withdraw(replica: Replica, requests: readonly { readonly id: string }[]): void {
  writeEach(replica, requests, (writer, { id }) => writer.remove(requestsCollection, id)).catch(() => {});
}

/** False also before the first record of a link. */
function isDown(read: Read, collection: string, spoke: string): boolean {
  const link = read(collection, spoke);
  return link !== undefined && ['OFFLINE', 'PAUSED'].includes(String(recordIn(link).state));
}
