/**
 * The writes of a collection that the server has not answered, and those that it has refused, in IndexedDB. All tabs
 * and users share them.
 */
import { newKey } from '../connection/connection.ts';
import { committed, resultOf } from '../connection/indexed-db.ts';
import type { Tokens } from '../connection/reader.ts';
import type { Refusal } from '../connection/refused-writes.ts';
import type { User } from '../connection/users.ts';
import { WriteRescue } from '../connection/write-rescue.ts';
import { upgraded } from './released-writes.ts';
import type { Identified, Write } from './write.ts';

/** A write in the order in which it was made. */
export interface StoredWrite<Row> extends Write<Row> {
  readonly id: number;
}

export interface StoredRefusal<Row> extends Refusal<Row> {
  readonly user: User | null;
  readonly madeAt: number;
}

/** A name under which writes were sent. */
interface Client {
  readonly name: string;
  readonly user: User | null | undefined;
  /** The key of its last write. */
  readonly last: string;
}

export interface Stock<Row> {
  readonly writes: readonly StoredWrite<Row>[];
  readonly refusals: readonly StoredRefusal<Row>[];
  /** The one that was used last comes first. */
  readonly clients: readonly Client[];
}

/** A tab whose client is forgotten goes on under a new name, at the price of a needless conflict. */
const mostClients = 32;

/** A new store would need a new version of the database, which pages of a former release refuse. */
const refusalKey = (id: string) => ['refused', id];
const allRefusals = () => IDBKeyRange.bound(['refused'], ['refused', []]);

export class StoredWrites<Row extends Identified> {
  readonly #database: IDBDatabase;
  readonly #sender = newKey();
  readonly #rescue: WriteRescue;

  constructor(database: IDBDatabase) {
    this.#database = database;
    this.#rescue = new WriteRescue(database);
  }

  /** Tells when another tab has changed the writes or the refusals, until the signal ends. */
  listen(changed: () => void, signal: AbortSignal): void {
    if (signal.aborted) return;
    const channel = new BroadcastChannel(this.#database.name);
    channel.onmessage = ({ data }) => data !== this.#sender && changed();
    // Node may end meanwhile.
    Reflect.get(channel, 'unref')?.call(channel);
    signal.addEventListener('abort', () => channel.close());
  }

  /** Brings writes of a former release into the present form. @param heir gets the writes that have no user */
  async read(heir?: User): Promise<Stock<Row>> {
    // In a transaction of its own, so that a full disk does not fail the read.
    this.#rescue.takeOver(() => this.#open()).catch(() => undefined);
    const { writes, state } = this.#open();
    const [found, refusals, clients = [], tokens] = await Promise.all([
      resultOf<StoredWrite<Row>[]>(writes.getAll()),
      resultOf<StoredRefusal<Row>[]>(state.getAll(allRefusals())),
      resultOf<Client[] | undefined>(state.get('clients')),
      resultOf<Tokens | undefined>(state.get('tokens')),
    ]);
    const owned = found.map((write) => (write.user == null && heir !== undefined ? { ...write, user: heir } : write));
    const present = upgraded(owned, tokens);
    // With a full disk, the next page does the same again.
    for (const [index, write] of present.entries()) if (write !== found[index]) writes.put(write);
    return { writes: present, refusals: refusals.sort((one, other) => one.madeAt - other.madeAt), clients };
  }

  async add(write: Write<Row>): Promise<StoredWrite<Row>> {
    const id = await this.#rescue.add(this.#open(), write);
    this.#tellOtherTabs();
    return { ...write, id: Number(id) };
  }

  /**
   * W10. Gives a write its client, unless it has one: that of the write before it, if no other write has continued
   * that one. Otherwise two tabs have written without seeing each other, and the second gets a name of its own.
   * @returns the write as it is stored now; undefined if another tab has sent it, or taken it along
   */
  async withClient({ id }: StoredWrite<Row>): Promise<StoredWrite<Row> | undefined> {
    const { writes, state } = this.#open();
    const [write, clients = []] = await Promise.all([
      resultOf<StoredWrite<Row> | undefined>(writes.get(id)),
      resultOf<Client[] | undefined>(state.get('clients')),
    ]);
    if (write === undefined || write.client !== undefined) return write;
    const name = clients.find(({ last }) => last === write.follows)?.name ?? newKey();
    const others = clients.filter((client) => client.name !== name).slice(0, mostClients - 1);
    state.put([{ name, user: write.user, last: write.key }, ...others] satisfies Client[], 'clients');
    writes.put({ ...write, client: name });
    await committed(writes.transaction);
    return { ...write, client: name };
  }

  /** W18. @returns the stamp that the write has now; undefined if it is gone */
  async stamp({ id }: StoredWrite<Row>, since: string): Promise<string | undefined> {
    const { writes } = this.#open();
    const write = await resultOf<StoredWrite<Row> | undefined>(writes.get(id));
    if (write === undefined || write.since !== undefined) return write?.since;
    writes.put({ ...write, since });
    await committed(writes.transaction);
    return since;
  }

  /** Stores a write in the place of those that it contains. */
  async replace(contained: readonly StoredWrite<Row>[], write: StoredWrite<Row>): Promise<void> {
    const { writes } = this.#open();
    for (const { id } of contained) writes.delete(id);
    writes.put(write);
    await this.#commit(writes);
  }

  /** The causality token of the last write that the server took, from any page. */
  answered(): Promise<string | undefined> {
    return resultOf(this.#open().state.get('answered'));
  }

  /** @param token of the server's answer */
  async remove({ id }: StoredWrite<Row>, token: string | undefined): Promise<void> {
    const { writes, state } = this.#open();
    if (token !== undefined) state.put(token, 'answered');
    writes.delete(id);
    await this.#commit(writes);
  }

  /**
   * W15. Stores a refusal in the place of its write, in one step.
   * @returns false if another tab has already taken the write out
   */
  async refuse(write: StoredWrite<Row> | undefined, refusal: StoredRefusal<Row>): Promise<boolean> {
    const { writes, state } = this.#open();
    if (write !== undefined && (await resultOf(writes.count(write.id))) === 0) return false;
    state.put(refusal, refusalKey(refusal.id));
    if (write !== undefined) writes.delete(write.id);
    await this.#commit(writes);
    return true;
  }

  refusal(id: string): Promise<StoredRefusal<Row> | undefined> {
    return resultOf(this.#open().state.get(refusalKey(id)));
  }

  async dismiss(id: string): Promise<void> {
    const { state } = this.#open();
    state.delete(refusalKey(id));
    await this.#commit(state);
  }

  #open() {
    const transaction = this.#database.transaction(['writes', 'state'], 'readwrite');
    const state = transaction.objectStore('state');
    this.#rescue.sweep(state);
    return { writes: transaction.objectStore('writes'), state };
  }

  async #commit({ transaction }: IDBObjectStore): Promise<void> {
    await committed(transaction);
    this.#tellOtherTabs();
  }

  #tellOtherTabs(): void {
    const channel = new BroadcastChannel(this.#database.name);
    channel.postMessage(this.#sender);
    channel.close();
  }
}
