/** V15. Lets a queued mutation do at the server what it did on its device: the same new ids, and the same matches. */

import type { Rights } from '../access/rights.ts';
import type { Doubts, ShowingDevice } from '../access/shown-rows.ts';
import { sha256Hex } from '../common/sha256.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { ReservedNumbers } from './constraints/reserved-numbers.ts';

/** V27. The documents that an operation names by their ids, each as its collection, a space and its id. */
export interface NamedRows {
  /** The device showed these when the user made the operation. */
  readonly shown: readonly string[];
  readonly absent: readonly string[];
}

/** V140. Learns what the app's own code does with its tools. `isUnlimited` says whether no rule limits that call. */
export interface ToolObserver {
  got?(row: DocumentKey, isUnlimited: boolean, isFound: boolean): void;
  searched?(collection: string, isUnlimited: boolean): void;
  wrote(row: DocumentKey, isUnlimited: boolean): void;
  removedNothing?(isUnlimited: boolean): void;
}

export interface DeviceOperationOptions {
  readonly seed: string;
  /** By the response key of a write by filter: the ids that the device matched. */
  readonly matched?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly rows?: NamedRows | undefined;
  readonly numbers?: ReservedNumbers | undefined;
  readonly subject: string | undefined;
  readonly rights?: Rights | undefined;
  readonly doubts?: Doubts | undefined;
  readonly observer?: ToolObserver | undefined;
}

export type NewId = (collection: string) => string;

interface TakenIds {
  isTaken(collection: string, id: string): boolean;
}

const alphabet = 'abcdefghijklmnopqrstuvwxyz234567';

/** Spelt like any other generated id: 20 characters of base 32. */
const idOf = (parts: readonly unknown[]): string =>
  sha256Hex(JSON.stringify(parts))
    .slice(0, 40)
    .replace(/../g, (byte) => alphabet.charAt(Number.parseInt(byte, 16) % alphabet.length));

function takeNumber(counts: Map<string, number>, collection: string): number {
  const number = counts.get(collection) ?? 0;
  counts.set(collection, number + 1);
  return number;
}

export class DeviceOperation implements ShowingDevice {
  readonly subject: string | undefined;
  readonly rights: Rights | undefined;
  readonly doubts: Doubts | undefined;
  readonly observer: ToolObserver | undefined;
  readonly #showedByRow = new Map<string, boolean>();
  readonly #options: DeviceOperationOptions;
  #responseKey = '';
  /** By collection: how many ids the root field has taken. */
  #counts = new Map<string, number>();

  constructor(options: DeviceOperationOptions) {
    this.#options = options;
    this.subject = options.subject;
    this.rights = options.rights;
    this.doubts = options.doubts;
    this.observer = options.observer;
    for (const row of options.rows?.absent ?? []) this.#showedByRow.set(row, false);
    for (const row of options.rows?.shown ?? []) this.#showedByRow.set(row, true);
  }

  showed({ collection, id }: DocumentKey): boolean | undefined {
    return this.#showedByRow.get(`${collection} ${id}`);
  }

  /** A root field begins. In a mutation, they run one after the other. */
  enter(responseKey: string): void {
    this.#responseKey = responseKey;
    this.#counts = new Map();
  }

  get numbers(): ReservedNumbers | undefined {
    return this.#options.numbers;
  }

  get responseKey(): string {
    return this.#responseKey;
  }

  /** The only ids that the root field may reach by its filter; undefined for all. */
  get matched(): readonly string[] | undefined {
    const { matched } = this.#options;
    return matched && Object.hasOwn(matched, this.#responseKey) ? matched[this.#responseKey] : undefined;
  }

  /** Gives a request of the root field the same ids in each of its runs, unless a document has one of them. */
  seeding<Writer extends TakenIds, Result>(request: (writer: Writer, newId: NewId) => Result): typeof request {
    const [{ subject, seed }, responseKey, counts] = [this.#options, this.#responseKey, this.#counts];
    const ids = new Map<string, string>();
    return (writer, ordinaryId) => {
      const countsOfRun = new Map<string, number>();
      return request(writer, (collection) => {
        const call = `${takeNumber(countsOfRun, collection)} ${collection}`;
        const id = ids.get(call) ?? idOf([subject, seed, responseKey, collection, takeNumber(counts, collection)]);
        ids.set(call, id);
        return writer.isTaken(collection, id) ? ordinaryId(collection) : id;
      });
    };
  }
}

/** The request with the ids of its device, if it comes from one. */
export const seeded = <Writer extends TakenIds, Result>(
  device: DeviceOperation | undefined,
  request: (writer: Writer, newId: NewId) => Result,
): typeof request => device?.seeding(request) ?? request;
