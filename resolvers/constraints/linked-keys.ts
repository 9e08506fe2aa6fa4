/**
 * A run at a linked site notes the values and numbers that another site decides (S42). Its commit asks for them, and
 * runs the transaction again with the answers.
 */
import { ForbiddenError, NotUniqueError } from '../../common/errors.ts';
import { namesOf, type UniqueKey } from '../../definitions/unique-keys.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { Holding } from './claims.ts';
import { type Decider, deciderOf, idOfKey, isDecider, requiring, tagsOf } from './deciders.ts';
import {
  type BlockOrder,
  isReserved,
  type KeyAnswer,
  type KeyRequest,
  type OwnSite,
  requestsCollection,
  type Wanted,
} from './key-requests.ts';
import { idOfValues, type KeyValues } from './key-values.ts';
import type { RunIndexes } from './run-indexes.ts';
import { checkNumber } from './sequences.ts';

const idOfOrder = (key: UniqueKey, order: BlockOrder): string => idOfValues(key, [order]);

/** What deciders have answered to one transaction, by the id of the values. It outlasts the runs. */
export class Answers {
  readonly values = new Map<string, KeyAnswer>();
  readonly numbers = new Map<string, readonly number[]>();
  /** By `idOfOrder`. */
  readonly orders = new Map<string, readonly number[]>();

  add({ key, values, count, order }: KeyRequest, answer: KeyAnswer): void {
    if (order) {
      this.orders.set(idOfOrder(key, order), answer.numbers);
      return;
    }
    const id = idOfValues(key, values);
    const granted = Array.from({ length: count }, (_, index) => answer.first + index);
    if (count === 0) this.values.set(id, answer);
    else this.numbers.set(id, [...(this.numbers.get(id) ?? []), ...granted]);
  }
}

export interface Linking {
  readonly site: OwnSite;
  readonly name: string;
  readonly answers: Answers;
}

type Open = Wanted['requests'][number];

export class LinkedKeys {
  readonly #writer: DocumentWriter;
  readonly #indexes: RunIndexes;
  readonly #linking: Linking;
  /** By sequence, the place of each document among the granted numbers. */
  readonly #places = new Map<string, Map<string, number>>();
  readonly #numbers = new Map<string, Open>();
  readonly #values: Open[] = [];
  readonly #reserved: Holding[] = [];

  constructor(writer: DocumentWriter, indexes: RunIndexes, linking: Linking) {
    this.#writer = writer;
    this.#indexes = indexes;
    this.#linking = linking;
  }

  /** The number is provisional while the decider has not answered. @throws {BadUserInputError} */
  take(key: UniqueKey, per: KeyValues, id: string): number {
    const decider = this.#deciderOf(key, per);
    const sequence = idOfValues(key, per);
    const places = this.#places.get(sequence) ?? new Map<string, number>();
    const place = places.get(id) ?? places.size;
    this.#places.set(sequence, places.set(id, place));
    const granted = this.#linking.answers.numbers.get(sequence) ?? [];
    const number = granted[place];
    if (number !== undefined) return checkNumber(key, number);
    if (decider && !isDecider(decider, this.#linking.name)) {
      const count = places.size - granted.length;
      this.#numbers.set(sequence, { key, values: per, count, holders: [], decider: decider.site });
    }
    return this.#indexes.sequence(key, per, decider !== undefined).take();
  }

  /**
   * Has the site that decides a sequence fill a block, or spend numbers of it.
   * @param here carries the order out at this site
   * @returns undefined while another site has yet to answer
   */
  order(
    key: UniqueKey,
    order: BlockOrder,
    here: (isShared: boolean) => readonly number[],
  ): readonly number[] | undefined {
    const decider = this.#deciderOf(key, []);
    if (decider === undefined || isDecider(decider, this.#linking.name)) return here(decider !== undefined);
    const id = idOfOrder(key, order);
    const answer = this.#linking.answers.orders.get(id);
    if (!answer) this.#numbers.set(id, { key, values: [], count: 0, holders: [], order, decider: decider.site });
    return answer;
  }

  /** @throws {ForbiddenError} the hub appoints no decider of the key, and this spoke lacks some rivals */
  checkDecidable(key: UniqueKey, values: KeyValues, document: StoredDocument): void {
    const paths = key.fields.map(({ path }) => path);
    if (this.#writer.decides(document, paths) || this.#deciderOf(key, values)) return;
    throw new ForbiddenError(
      `only the hub can keep ${namesOf(key).join(' and ')} of ${key.collection} unique, and it takes no such request from this site: send this write to the hub, or upgrade the hub and its definitions`,
    );
  }

  /** Call it for new values that no document of this site has. @throws {NotUniqueError} */
  checkFree(holding: Holding): void {
    const { key, id, values } = holding;
    const [writer, decider] = [this.#writer, this.#deciderOf(key, values)];
    if (decider === undefined) return;
    const answer = this.#linking.answers.values.get(idOfValues(key, values));
    if (answer?.isGranted === false || this.#indexes.shadowsWith(key, values).some((other) => other !== id))
      throw new NotUniqueError(key.collection, id, namesOf(key));
    // A grant holds only while its request exists, so the transaction requires that request (S42).
    if (answer && requiring(writer)(requestsCollection, answer.request)) return;
    if (!isDecider(decider, this.#linking.name)) {
      const holders = [id, ...this.#indexes.idsWith(key, values)];
      this.#values.push({ key, values, count: 0, holders, decider: decider.site });
    } else if (isReserved(writer.stored.bind(writer), key, values)) this.#reserved.push(holding);
  }

  /** Values come before numbers, so that a write with a taken value leaves no gap. */
  end(): void {
    const { site, answers } = this.#linking;
    const reserved = this.#reserved;
    const requests = this.#values.length + reserved.length > 0 ? this.#values : [...this.#numbers.values()];
    if (requests.length + reserved.length === 0) return;
    this.#writer.postpone(site.errandFor({ requests, reserved, answered: (...both) => answers.add(...both) }));
  }

  #deciderOf(key: UniqueKey, values: KeyValues): Decider | undefined {
    return deciderOf(requiring(this.#writer), idOfKey(key), tagsOf(key, values));
  }
}
