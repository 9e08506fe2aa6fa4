/**
 * A hub and two spokes under random writes and faults. A run depends on its seed alone, and throws if a check fails.
 */
import assert from 'node:assert/strict';
import { documentExists, valueAt } from '../../../replica/crdt/document.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import type { StateReader } from '../../../replica/sites/records.ts';
import type { SavedServer } from '../server.ts';
import { HubStates, nameOf } from './checks.ts';
import { lowered } from './limits.ts';
import { Line, type Node, type Site } from './network.ts';
import { type Shops, scopeOf, shops, shown } from './shops.ts';
import { noteOf, type Write, Writes } from './writes.ts';

/**
 * All have cuts, slow links, trimming, changing scopes, keys, wrong clocks and two bridges. Besides, replicas restart
 * and lose their disks, or logs are rolled back and healed, or whole sites go back to a backup.
 */
const kinds = ['restarts', 'healing', 'restores'] as const;
export const kindOf = (seed: number) => kinds[seed % kinds.length];

const steps = 80;
const hour = 3_600_000;

const small = { pageDocuments: 3, refreshDocuments: 6, rangeDocuments: 3, ranges: 4, pushTransactions: 3 };
const tight = { ...small, unreadBytes: 500, replayedTransactions: 5, comparisonMilliseconds: 9_000 };

export async function runSchedule(seed: number): Promise<void> {
  // Only the backlog brings a restored hub the spokes' writes.
  const keeps = kindOf(seed) === 'restarts' ? { confirmedMilliseconds: 2_000 } : {};
  using _ = lowered({ ...[{}, small, small, tight][Math.floor(seed / kinds.length) % 4], ...keeps });
  const schedule = new Schedule(await shops(seed, { isLinked: false }), seed);
  await schedule.run();
}

class Schedule {
  readonly #shops: Shops;
  readonly #kind;
  readonly #writes: Writes;
  readonly #states = new HubStates();
  readonly #sites: readonly Site[];
  readonly #lines = new Map<Site, readonly Line[]>();
  /** The store of each spoke's orders. */
  readonly #stores = new Map<Site, string>();
  /** For each spoke, the cursors of its logs in the order in which they first came. */
  readonly #cursors = new Map<Site, Set<string>>();
  /** The spokes whose operator has withdrawn a right, and the writes that the hub had refused by then. */
  readonly #refusedBeforeChange = new Map<Site, readonly Write[]>();
  readonly #rolledBack = new Set<Site>();
  /** A restored hub would lower a time anew, so a run has only the first of these two faults. */
  #excluding: 'lowered times' | 'a restored hub' | undefined;
  readonly #saved = new Map<Site, SavedServer>();

  constructor(shops: Shops, seed: number) {
    const { network, hub, all } = shops;
    this.#shops = shops;
    this.#kind = kindOf(seed);
    this.#writes = new Writes(network.random, network.bugs);
    this.#sites = [hub, ...all];
    for (const shop of all) {
      const second = network.random.chance(0.3) ? [new Line(network, hub, shop, shop.store, shop.line.scope)] : [];
      this.#lines.set(shop, [shop.line, ...second]);
      this.#stores.set(shop, shop.store);
      for (const line of [shop.line, ...second])
        line.received = (message, _, scope) =>
          this.#noting(() => this.#states.checkMessage(shop.store, scope, message));
    }
    for (const site of this.#sites) site.logged = (position) => this.#noting(() => this.#checkLog(site, position));
  }

  async run(): Promise<void> {
    const { network, hub, all, write, settle } = this.#shops;
    const { random, bugs } = network;
    await write(hub, ...Writes.first);
    for (const { line } of all) line.isUp = true;
    await settle();
    for (const site of this.#sites) this.#saved.set(site, site.server.save());
    for (let step = 0; step < steps; step += 1) {
      this.#fault();
      const site = random.pick(this.#sites);
      const node = random.pick(site.nodes);
      const store = this.#stores.get(site) ?? random.pick(['east', 'west', 'secret']);
      if (isReadable(node) && shown(node, 'stock').sum) this.#writes.send(node, store);
      await network.pass(random.pick([0, 0, 5, 50, 50, 600]));
      const checked = random.pick(this.#sites);
      for (const node of checked.nodes.filter(isReadable)) this.#checkReplica(checked, node);
      assert.deepEqual(bugs, []);
    }
    await this.#calm();
    this.#checkEnd();
  }

  #fault(): void {
    const { network, hub, all } = this.#shops;
    const { random } = network;
    const [site, shop] = [random.pick(this.#sites), random.pick(all)];
    const [node, line] = [random.pick(site.nodes), random.pick(this.#lines.get(shop) ?? [])];
    const choice = random.below(50);
    if (choice < 2) line.cut();
    else if (choice < 8) line.isUp = true;
    else if (choice < 9) line.hangUp();
    else if (choice < 11) line.delayMilliseconds = random.pick([1, 20, 400]);
    else if (choice < 13) node.link.isUp = false;
    else if (choice < 20) node.link.isUp = true;
    else if (choice < 21)
      this.#jump(site, node, random.pick(site === hub ? [-90_000, 90_000] : [-hour, hour, 72 * hour]));
    else if (choice < 22) this.#changeScope(shop, random.pick(['east', 'west']));
    else if (choice < 27) this.#saved.set(site, site.server.save());
    else if (choice < 29) this.#hit(site, node);
    else if (choice < 32) this.#acceptLoss(shop);
  }

  #allows(fault: 'lowered times' | 'a restored hub'): boolean {
    this.#excluding ??= fault;
    return this.#excluding === fault;
  }

  #jump(site: Site, { clock }: Node, milliseconds: number): void {
    const lowersTimes = site === this.#shops.hub ? milliseconds < 0 : milliseconds > 0;
    if (!lowersTimes || this.#allows('lowered times')) clock.jump(milliseconds);
  }

  #changeScope(shop: Site, store: string): void {
    const { prefix } = this.#shops.hub.server.oracle;
    const isRefused = (write: Write) =>
      [...(prefix?.documents.ids('__refusedWrites') ?? [])].some((id) => {
        const record = prefix?.state('__refusedWrites', id);
        return record && String(valueAt(record, ['writes'])).includes(`"${noteOf(write)}"`);
      });
    if (store !== this.#stores.get(shop) && !this.#refusedBeforeChange.has(shop))
      this.#refusedBeforeChange.set(shop, this.#writes.all.filter(isRefused));
    this.#stores.set(shop, store);
    for (const line of this.#lines.get(shop) ?? []) {
      line.scope = scopeOf(store);
      line.hangUp();
    }
  }

  #hit(site: Site, node: Node): void {
    const saved = this.#saved.get(site) ?? site.server.save();
    if (this.#kind === 'healing') {
      this.#rolledBack.add(site);
      site.rollBack(saved);
    } else if (this.#kind === 'restores') {
      if (site === this.#shops.hub && !this.#allows('a restored hub')) return;
      this.#writes.doubt((write) => site.nodes.includes(write.node));
      site.restore(saved);
    } else {
      const losesDisk = this.#shops.network.random.chance(0.5);
      const isLogged = (id: string) => documentExists(site.server.oracle.prefix?.state('stock', id));
      if (losesDisk) this.#writes.doubt((write) => write.node === node && !isLogged(noteOf(write)));
      node.restart({ losesDisk });
    }
  }

  #acceptLoss(shop: Site): void {
    const isPaused = this.#lines.get(shop)?.some(({ bridge }) => bridge?.state === 'PAUSED');
    if (isPaused && this.#kind === 'restores')
      this.#shops.network.random
        .pick(shop.nodes)
        .serving?.replica.hub.acceptLoss()
        .catch(() => {});
  }

  async #calm(): Promise<void> {
    const { network, all, settle } = this.#shops;
    for (const shop of all) for (const line of this.#lines.get(shop) ?? []) line === shop.line || line.cut();
    for (const { line } of all) Object.assign(line, { isUp: true, delayMilliseconds: 20 });
    for (const { link } of this.#sites.flatMap(({ nodes }) => nodes)) link.isUp = true;
    const operate = () => {
      for (const shop of all) this.#acceptLoss(shop);
      network.scheduler.after(2_000, operate);
    };
    operate();
    await settle();
    // A replica without a disk loads a generation that was written while refreshes came.
    for (const { nodes } of all) nodes[1].restart({ losesDisk: true });
    await settle();
  }

  #checkLog(site: Site, position: number): void {
    const { oracle } = site.server;
    const { prefix } = oracle;
    assert(prefix);
    const isHub = site === this.#shops.hub;
    const { cursor } = prefix.hub;
    if (cursor) this.#cursors.set(site, (this.#cursors.get(site) ?? new Set<string>()).add(nameOf(cursor)));
    if (isHub) this.#states.add({ log: prefix.head.log, position, mark: oracle.markAt(position) ?? '' }, prefix);
    else if (cursor && prefix.hub.settings.placing === null) this.#states.checkSpoke(prefix);
    else return;
    this.#checkState(site, prefix, cursor);
  }

  #checkReplica(site: Site, { replica }: Node): void {
    using view = replica.read();
    this.#checkState(site, { state: (collection, id) => view.get(collection, id)?.state }, replica.hub.status?.cursor);
  }

  #checkState(site: Site, states: StateReader, cursor: Head | undefined): void {
    this.#writes.checkAtomic(states);
    if (this.#kind === 'restores') return;
    const cursors = this.#rolledBack.has(site) ? [...(this.#cursors.get(site) ?? [])] : [];
    const placeOf = (head: Head | undefined) => (head ? cursors.indexOf(nameOf(head)) : -1);
    // The write was made here after a refresh that the rollback has undone, and no later one has come.
    this.#writes.checkCausal(
      states,
      (write: Write) => site.nodes.includes(write.node) && placeOf(cursor) < placeOf(write.cursor),
    );
  }

  #checkEnd(): void {
    const { network, hub, all } = this.#shops;
    const [stock, orders] = [shown(hub.nodes[0], 'stock'), Object.entries(shown(hub.nodes[0], 'orders'))];
    assert.deepEqual(shown(hub.nodes[1], 'stock'), stock);
    for (const shop of all)
      for (const node of shop.nodes) {
        const own = orders.filter(([, { store }]) => store === this.#stores.get(shop));
        assert.deepEqual([shown(node, 'stock'), shown(node, 'orders')], [stock, Object.fromEntries(own)]);
        assert.deepEqual(shown(node, '__incoming'), {});
        assert.equal(node.replica.hub.status?.comparison?.differences ?? 0, 0);
      }
    const refused = Object.values(shown(hub.nodes[0], '__refusedWrites')).map(({ writes }) => writes);
    assert(hub.server.oracle.prefix);
    this.#writes.checkEnd(hub.server.oracle.prefix, refused.join(), this.#kind !== 'restores');
    this.#writes.checkSalesStay(refused.join(), (write) => this.#hadNoRight(write));
    assert.deepEqual(network.bugs, []);
  }

  /** The operator has changed the scope, or the restored hub has lost the write that gave the spoke the ticket. */
  #hadNoRight(write: Write): boolean {
    if (this.#excluding === 'a restored hub' && this.#writes.moved.has(write.ticket ?? '')) return true;
    return [...this.#refusedBeforeChange].some(
      ([{ nodes }, refused]) => nodes.includes(write.node) && !refused.includes(write),
    );
  }

  /** For checks inside an event: the product would catch what they throw. */
  #noting(check: () => void): void {
    const { bugs, scheduler } = this.#shops.network;
    try {
      if (bugs.length === 0) check();
    } catch (error) {
      bugs.push(`after ${Math.round(scheduler.now)} ms: ${error}`);
    }
  }
}

/** Requests wait while a spoke is not whole. */
function isReadable({ serving }: Node): boolean {
  return serving !== undefined && (serving.replica.hub.status?.isWhole ?? true);
}
