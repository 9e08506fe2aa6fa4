/**
 * Random writes, and what must become of them. Values are unique and increments are distinct powers of two, so a state
 * tells which writes it has. Each write without a key also makes a note, and sets its bit in the document `sum`.
 */
import assert from 'node:assert/strict';
import { TidelineError } from '../../../common/errors.ts';
import { counterValue } from '../../../replica/crdt/counter.ts';
import { documentExists, valueAt } from '../../../replica/crdt/document.ts';
import type { DocumentNode, DocumentState } from '../../../replica/crdt/document-node.ts';
import { counterIsLive } from '../../../replica/crdt/node.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import type { StateReader } from '../../../replica/sites/records.ts';
import type { Random } from '../random.ts';
import { type Request, upserting } from '../site.ts';
import type { Node } from './network.ts';
import { incrementing, removing, send } from './shops.ts';

const items = ['item0', 'item1', 'item2'];
const bitsPerCounter = 40;
/** A key has three bits, so it shows if it counted twice. */
const keys = 16;

export interface Write {
  readonly number: number;
  readonly node: Node;
  /** The hub may refuse one that writes to orders. */
  readonly isRefusable: boolean;
  /** The order of a sale. Its id is used once, so a merge with what others did to it is no reason to refuse. */
  ticket?: string;
  /** Undefined if it has a note. */
  readonly key: number | undefined;
  /** Whether its client got an answer, and no fault has destroyed it since. */
  isOwed: boolean;
  isInDoubt: boolean;
  /** That of its spoke at its last run. */
  cursor?: Head | undefined;
  /** Of its last run: the writes that it saw, the facts that it made, and those that it dropped. */
  saw: readonly Write[];
  made: readonly string[];
  dropped: readonly string[];
}

export const noteOf = ({ number }: Pick<Write, 'number'>): string => `note${number}`;

const bitOf = (number: number) => [`n${Math.floor(number / bitsPerCounter)}`, 2 ** (number % bitsPerCounter)] as const;

const numberAt = (state: DocumentState | undefined, field: string) => Number((state && valueAt(state, [field])) ?? 0);

/** `id.path=value` for each value of a register, and `id.path+bit` for each increment that counts. */
function* factsIn({ registers, map, counter }: DocumentNode, path: string): Generator<string> {
  for (const { value } of registers) yield `${path}=${value}`;
  if (counterIsLive(counter))
    for (const [bit, digit] of [...counterValue(counter).toString(2)].reverse().entries())
      if (digit !== '0') yield `${path}+${bit}`;
  for (const [key, child] of map ?? []) yield* factsIn(child, `${path}.${key}`);
}

export class Writes {
  readonly all: Write[] = [];
  readonly #random: Random;
  readonly #bugs: string[];
  #bits = 0;
  /** The tickets that a write has given another store. */
  readonly moved = new Set<string>();

  constructor(random: Random, bugs: string[]) {
    this.#random = random;
    this.#bugs = bugs;
  }

  /** They create the documents that are never removed. */
  static readonly first = [upserting('stock', { _id: 'sum' }), upserting('stock', { _id: 'keyed' })];

  /** @param store that of the orders which it writes */
  send(node: Node, store: string): void {
    const random = this.#random;
    const kind = random.pick(['item', 'item', 'item', 'order', 'sale', 'sale', 'sale', 'keyed'] as const);
    const number = this.all.length;
    const key = kind === 'keyed' ? (Math.floor(number / 8) + random.below(2)) % keys : undefined;
    const write: Write = {
      ...{ number, node, key, isRefusable: kind === 'order' || kind === 'sale', isOwed: false, isInDoubt: false },
      ...{ saw: [], made: [], dropped: [] },
    };
    this.all.push(write);
    const toOrders = () => (kind === 'sale' ? this.#toTicket(write, store) : this.#toOrder(store, number));
    const requests =
      key === undefined
        ? [this.#noting(write), kind === 'item' ? this.#toItem(write) : toOrders()]
        : [incrementing('stock', 'keyed', 8 ** key)];
    send(node.replica, requests, key?.toString(16).padStart(32, '0')).then(
      () => {
        write.isOwed = !write.isInDoubt;
      },
      (error: unknown) => error instanceof TidelineError || this.#bugs.push(`a write failed: ${error}`),
    );
  }

  /** A fault may have destroyed these. */
  doubt(isHit: (write: Write) => boolean): void {
    for (const write of this.all.filter(isHit)) Object.assign(write, { isOwed: false, isInDoubt: true });
  }

  /** Holds for each state that a reader may see. */
  checkAtomic(states: StateReader): void {
    const sum = states.state('stock', 'sum');
    const expected = new Map<string, number>();
    for (const write of this.all) {
      const [field, bit] = bitOf(write.number);
      expected.set(field, (expected.get(field) ?? 0) + (has(states, write) ? bit : 0));
    }
    for (const [field, total] of expected)
      assert.equal(numberAt(sum, field), total, 'the sum is not that of the notes');
  }

  checkCausal(states: StateReader, isExcused: (write: Write) => boolean): void {
    const shown = new Set(this.all.filter((write) => has(states, write)));
    for (const write of shown)
      for (const cause of isExcused(write) ? [] : write.saw)
        assert(shown.has(cause), `${noteOf(write)} shows without ${noteOf(cause)}`);
  }

  /** @param refused the content of the refused writes @param isExact false if a site went back to a backup */
  checkEnd(hub: StateReader, refused: string, isExact: boolean): void {
    const counted = this.all.filter((write) => has(hub, write));
    for (const write of this.all.filter(({ isOwed, key }) => isOwed && key === undefined)) {
      const isRefused = refused.includes(`"${noteOf(write)}"`);
      assert(counted.includes(write) !== isRefused, `${noteOf(write)} is lost, or both counted and refused`);
      assert(write.isRefusable || !isRefused, `${noteOf(write)} was refused`);
    }
    const digits = [...numberAt(hub.state('stock', 'keyed'), 'n').toString(8)].reverse();
    for (let key = 0; key < keys; key += 1) {
      const sent = this.all.filter((write) => write.key === key);
      const times = Number(digits[key] ?? 0);
      assert(times <= Math.min(sent.length, 1), `the key ${key} counts ${times} times`);
      assert(times === 1 || sent.some(({ isInDoubt }) => isInDoubt) || !sent.some(isOwed), `the key ${key} is lost`);
    }
    const live = items.flatMap((id) => factsOf(hub.state('stock', id), id));
    const dropped = new Set((isExact ? counted : this.all).flatMap((write) => write.dropped));
    const made = counted.flatMap((write) => write.made);
    for (const fact of made) assert(live.includes(fact) || dropped.has(fact), `${fact} is lost`);
    for (const fact of live) assert(made.includes(fact) && !(isExact && dropped.has(fact)), `${fact} is not gone`);
  }

  /** S7. The hub undoes no answered write within the scope. */
  checkSalesStay(refused: string, hadNoRight: (write: Write) => boolean): void {
    for (const write of this.all.filter((one) => one.ticket !== undefined && !hadNoRight(one)))
      assert(!refused.includes(`"${noteOf(write)}"`), `${noteOf(write)}, a sale with ${write.ticket}, was taken back`);
  }

  /** Opens a ticket, or adds to one, archives it, hands it over or removes it. */
  #toTicket(write: Write, store: string): Request {
    const action = this.#random.pick(['add', 'add', 'add', 'touch', 'move', 'move', 'remove'] as const);
    const [destination, place] = [this.#random.pick(['east', 'west', 'archive']), this.#random.pick([1, 1, 1, 2])];
    return (writer) => {
      const open = [...writer.all('orders')].filter(
        ({ id, state }) => id.startsWith('ticket') && valueAt(state, ['store']) === store,
      );
      const found = open
        .map(({ id }) => id)
        .sort()
        .at(-place);
      const _id = found ?? `ticket${write.number}`;
      write.ticket = _id;
      if (found === undefined) return upserting('orders', { _id, store })(writer);
      if (action === 'remove') return removing('orders', _id)(writer);
      if (action === 'move') this.moved.add(_id);
      if (action !== 'add') upserting('orders', { _id, ...(action === 'move' && { store: destination }) })(writer);
      return incrementing('orders', _id, 1)(writer);
    };
  }

  #noting(write: Write): Request {
    const [field, bit] = bitOf(write.number);
    return (writer) => {
      write.cursor = write.node.replica.hub.status?.cursor;
      write.saw = this.all.filter((other) => !other.isRefusable && writer.get('stock', noteOf(other)));
      incrementing('stock', 'sum', bit, field)(writer);
      return upserting('stock', { _id: noteOf(write) })(writer);
    };
  }

  #toItem(write: Write): Request {
    const id = this.#random.pick(items);
    const kind = this.#random.pick(
      this.#bits < 50 ? (['set', 'remove', 'add'] as const) : (['set', 'remove'] as const),
    );
    const paths = { set: ['a', 'm.x', 'm.y'], remove: ['', 'm', 'm.x', 'c'], add: ['c', 'm.c'] }[kind];
    const field = this.#random.pick(paths);
    const [path, named] = [field.split('.'), field ? `${id}.${field}` : id];
    const bit = kind === 'add' ? this.#bits++ : 0;
    return (writer) => {
      const facts = factsOf(writer.get('stock', id)?.state, id);
      write.dropped = kind === 'add' ? [] : facts.filter((fact) => fact.startsWith(named));
      write.made = { set: [`${named}=${write.number}`], remove: [], add: [`${named}+${bit}`] }[kind];
      if (field === '') return removing('stock', id)(writer);
      upserting('stock', { _id: id })(writer);

      if (kind === 'set')
        return writer.update('stock', id, [{ kind, path, value: write.number, as: undefined }], () => false);
      if (kind === 'remove') return writer.update('stock', id, [{ kind, path }], () => false);
      return writer.update('stock', id, [{ kind: 'increment', path, by: 2 ** bit }], () => false);
    };
  }

  /** An order named `of-STORE` never has another store. No scope has `wages`. */
  #toOrder(store: string, number: number): Request {
    const id = this.#random.pick([`of-${store}${this.#random.below(2)}`, `moved${this.#random.below(3)}`]);
    if (this.#random.chance(0.2)) return removing('orders', id);
    return (writer) => {
      upserting('wages', { _id: 'wage', number })(writer);
      upserting('orders', { _id: id, store })(writer);
      return incrementing('orders', id, 1)(writer);
    };
  }
}

const isOwed = (write: Write) => write.isOwed;

const has = (states: StateReader, write: Write) => documentExists(states.state('stock', noteOf(write)));

const factsOf = (state: DocumentState | undefined, id: string) => (state ? [...factsIn(state.root, id)] : []);
