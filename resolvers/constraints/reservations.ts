/** Within one run of a transaction, fills a block or spends the numbers of a queued mutation. */
import { NumberNotReservedError } from '../../common/errors.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { carryOut } from './blocks.ts';
import type { BlockOrder, OwnSite } from './key-requests.ts';
import { holds, idOfValues } from './key-values.ts';
import type { LinkedKeys } from './linked-keys.ts';
import { NumberAssignment, type ReservedNumbers, sequenceName } from './reserved-numbers.ts';
import type { RunIndexes } from './run-indexes.ts';
import { partsOf } from './sequences.ts';

/** Says whose block of reserved numbers is meant: `subject` is the user's id, and `holder` names their device. */
export interface BlockHolder {
  readonly subject: string;
  readonly holder: string;
}

/** A queued mutation, and the user who sends it. */
export interface NumberingDevice {
  readonly subject: string | undefined;
  readonly numbers: ReservedNumbers | undefined;
}

/** What the runs of one transaction share. */
export interface Reserving {
  readonly site: OwnSite;
  readonly device: NumberingDevice | undefined;
  /** Whether the replica has read the whole log since the transaction began. */
  hasCaughtUp: boolean;
}

type Use = readonly [number: number, id: string];

const namesIn = (key: UniqueKey, { subject, holder }: BlockHolder) => ({ owner: idOfValues(key, [subject]), holder });

export class Reservations {
  readonly #writer: DocumentWriter;
  readonly #indexes: RunIndexes;
  readonly #linked: LinkedKeys | undefined;
  readonly #reserving: Reserving;
  readonly #assignment: NumberAssignment;
  readonly #uses = new Map<UniqueKey, Use[]>();

  constructor(writer: DocumentWriter, indexes: RunIndexes, linked: LinkedKeys | undefined, reserving: Reserving) {
    this.#writer = writer;
    this.#indexes = indexes;
    this.#linked = linked;
    this.#reserving = reserving;
    this.#assignment = new NumberAssignment(reserving.device?.numbers?.rows ?? []);
  }

  /** @returns the unused numbers of the block. At a spoke, there are none until the hub has answered. */
  fill(key: UniqueKey, holder: BlockHolder): readonly number[] {
    return this.#order(key, { kind: 'fill', ...namesIn(key, holder) }) ?? [];
  }

  /** The number that the device has shown for a new document. `settle` checks it. */
  numberFor(key: UniqueKey, id: string): number | undefined {
    const { path, perFields } = partsOf(key);
    if (perFields.length > 0) return undefined;
    const number = this.#assignment.numberFor(sequenceName(key.collection, path), id);
    if (number === undefined) return undefined;
    this.#uses.getOrInsert(key, []).push([number, id]);
    return number;
  }

  /** Call it after the last request. @throws {NumberNotReservedError} @throws {UnbuiltIndexError} */
  settle(): void {
    const { device } = this.#reserving;
    // No block has the empty subject, so the numbers of a visitor are refused.
    const holder = { subject: device?.subject ?? '', holder: device?.numbers?.holder ?? '' };
    for (const [key, all] of this.#uses) {
      // A resolver may have caught an error, which takes its writes back.
      const uses = all.filter(([number, id]) => holds(this.#writer.stored(key.collection, id), key, [number]));
      const granted = uses.length > 0 && this.#order(key, { kind: 'spend', ...namesIn(key, holder), uses });
      if (!granted) continue;
      const allowed = new Set(granted);
      const refused = uses.find(([number]) => !allowed.has(number));
      if (refused) this.#refuse(key, refused);
    }
  }

  /** This replica may lag behind the one that has filled the block. So it reads the log before it refuses. */
  #refuse(key: UniqueKey, [number, id]: Use): void {
    const reserving = this.#reserving;
    if (reserving.hasCaughtUp) throw new NumberNotReservedError(key.collection, id, partsOf(key).name, number);
    const catchUp = reserving.site.catchUp(() => {
      reserving.hasCaughtUp = true;
    });
    this.#writer.postpone(catchUp);
  }

  /** Undefined while another site has yet to answer. */
  #order(key: UniqueKey, order: BlockOrder): readonly number[] | undefined {
    const run = { writer: this.#writer, indexes: this.#indexes, isRemote: false };
    const here = (isShared: boolean) => carryOut({ ...run, isShared }, key, order);
    return this.#linked ? this.#linked.order(key, order, here) : here(false);
  }
}
