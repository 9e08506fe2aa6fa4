/** One run: users write in all ways at a hub and its spoke, while lines and replicas fail and the hub is restored. */
import type { Client } from '../../../clients/client/api/types.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import type { Random } from '../../simulation/random.ts';
import type { Backup } from '../backup.ts';
import type { Device, Tab } from '../device.ts';
import type { WorldServer } from '../server.ts';
import type { Site, Spoke } from '../site.ts';
import { World } from '../world.ts';
import { app, type Breach, mark, pinnedIds, resolvers } from './app.ts';
import { drawNamed, drawStray, drawStrayPost, fieldOf, type Ids, type NamedWrite, topicId } from './draw.ts';
import { missingPostsIn, stateOf, stateQuery, strayWritesIn } from './judge.ts';

export interface RunOptions {
  readonly seed: number;
  readonly breach?: Breach;
}

export interface Report {
  readonly faults: readonly string[];
  /** These counts show that a run has tried something. */
  readonly refusedAtOnce: number;
  readonly refusedFromQueues: number;
  readonly duePosts: number;
}

interface Seat {
  readonly device: Device;
  tab: Tab;
}

const stepCount = 120;
const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const asAdmin = bearer(adminSecret);
const patienceMilliseconds = 5_000;
/** What a spoke logs during an outage, and after a restore of its hub. */
const provoked = /this spoke keeps trying$|the hub lacks writes that this spoke|the hub has documents or values again/;

export async function run(options: RunOptions): Promise<Report> {
  // The steps bring about outages. Any other logged error becomes a fault of the report.
  allowAnswer(503, '/');
  allowLoggedError('');
  await using world = await World.open({ seed: options.seed });
  const hub = await world.openSite({ collections: app(options.breach), settings, replicas: 2 });
  const entries = pinnedIds.map((id) => `{ _id: "${id}", text: "${mark}" }`);
  const first = `mutation {
    upsertMany(collection: "entries", documents: [${entries}]) { __typename }
    upsertTopic(topic: { _id: "${topicId}" }) { __typename }
  }`;
  await hub.at(0).ask(first, {}, asAdmin);
  const spoke = await hub.openSpoke('branch', { kind: 'branch' });
  await world.settled();
  return await new Run(world, hub, spoke).play(await hub.backup());
}

class Run {
  readonly #world: World;
  readonly #hub: Site;
  readonly #spoke: Spoke;
  readonly #random: Random;
  readonly #seats: Seat[] = [];
  readonly #faults = new Set<string>();
  readonly #usedIds = [...pinnedIds];
  /** The posts since the last restore that were accepted or queued, and that nobody has tried to retract. */
  readonly #duePosts = new Set<string>();
  readonly #retractedIds = new Set<string>();
  /** Of the posts that Cy has sent directly. */
  readonly #transactions: string[] = [];
  #cy: Readonly<Record<string, string>> = {};
  #votes = 0;
  #ids = 0;
  #refusedAtOnce = 0;

  constructor(world: World, hub: Site, spoke: Spoke) {
    this.#world = world;
    this.#hub = hub;
    this.#spoke = spoke;
    this.#random = world.randomOf('steps');
  }

  async play(backup: Backup): Promise<Report> {
    this.#cy = bearer(await tokenOf({ sub: 'cy' }));
    await this.#seat('ann', this.#hub.at(1));
    await this.#seat('bob', this.#spoke.at(0));
    const restoreStep = this.#random.below(stepCount);
    for (let step = 0; step < stepCount; step += 1) {
      if (step === restoreStep) await this.#restore(backup);
      await (this.#random.chance(0.2) ? this.#disturb() : this.#write());
      await this.#world.pass(this.#random.pick([0, 50, 1_000]));
      for (const server of this.#servers) await this.#judge(server);
    }
    await this.#end();
    const refused = this.#seats.flatMap(({ tab }) => tab.client.status.get().refused);
    return {
      faults: [...this.#faults, ...this.#world.errors.filter((text) => !provoked.test(text))],
      refusedAtOnce: this.#refusedAtOnce,
      refusedFromQueues: refused.filter(({ error }) => error.code === 'FORBIDDEN').length,
      duePosts: this.#duePosts.size,
    };
  }

  get #servers(): readonly WorldServer[] {
    return [...this.#hub.replicas, ...this.#spoke.replicas].filter(({ process }) => process);
  }

  async #seat(name: string, server: WorldServer): Promise<void> {
    const device = await this.#world.openDevice({ name, server, token: await tokenOf({ sub: name }) });
    const tab = this.#openTab(device);
    await tab.client.preload(stateQuery);
    this.#seats.push({ device, tab });
  }

  #openTab(device: Device): Tab {
    return device.openTab({ resolvers: Object(resolvers) });
  }

  async #write(): Promise<void> {
    const random = this.#random;
    this.#ids += 1;
    const ids = { fresh: `e${this.#ids}`, used: random.pick(this.#usedIds) };
    const { client } = random.pick(this.#seats).tab;
    const server = random.pick(this.#servers);
    const steps = [
      () => this.#queueNamed(client, drawNamed(random, ids)),
      () => this.#answerOf(client.execute(this.#stray(ids))),
      () => this.#sendNamed(server, drawNamed(random, ids)),
      () => this.#sendStray(server, '/graphql', { query: this.#stray(ids), extensions: { mutation: 'post' } }),
      () => this.#sendStray(server, '/graphql', [{ query: this.#stray(ids) }, { query: this.#stray(ids) }]),
      () => this.#postStray(server, ids),
      () => this.#undo(server),
    ];
    // Some requests are still under way when the next step begins.
    const sent = random.pick(steps)();
    if (random.chance(0.7)) await sent;
  }

  #stray(ids: Ids): string {
    const query = drawStray(this.#random, ids);
    // Under a breach, the neighbour commits too. The judge must blame only the stray field for that.
    if (query.includes('neighbour: vote')) this.#votes += 1;
    if (query.includes('neighbour: retract')) this.#noteRetraction(ids.used);
    return query;
  }

  #noteRetraction(id: string): void {
    this.#retractedIds.add(id);
    this.#duePosts.delete(id);
  }

  /** @returns a function to call once the write is accepted */
  #note({ kind, id }: NamedWrite): () => void {
    if (kind === 'vote') this.#votes += 1;
    if (kind === 'retract') this.#noteRetraction(id);
    return () => {
      if (!kind.startsWith('post')) return;
      this.#usedIds.push(id);
      if (!this.#retractedIds.has(id)) this.#duePosts.add(id);
    };
  }

  async #queueNamed(client: Client, write: NamedWrite): Promise<void> {
    const accepted = this.#note(write);
    const result = await this.#answerOf(client.execute(`mutation { ${fieldOf(write)} }`));
    if (result && !result.errors) accepted();
  }

  async #sendNamed(server: WorldServer, write: NamedWrite): Promise<void> {
    const accepted = this.#note(write);
    const answer = await this.#post(server, '/graphql', { query: `mutation { ${fieldOf(write)} }` });
    if (codesIn(answer).includes('FORBIDDEN')) this.#faults.add(`${fieldOf(write)} is forbidden`);
    const transaction = Object(answer).extensions?.causality?.transaction;
    if (Object(answer).data) accepted();
    if (transaction && write.kind.startsWith('post')) this.#transactions.push(transaction);
  }

  #postStray(server: WorldServer, ids: Ids): Promise<unknown> {
    const { path, body } = drawStrayPost(this.#random, ids);
    return this.#sendStray(server, path, body);
  }

  async #sendStray(server: WorldServer, path: string, body: object): Promise<void> {
    const answer = await this.#post(server, path, body);
    if (codesIn(answer).includes('FORBIDDEN')) this.#refusedAtOnce += 1;
  }

  /** An undo that passed would remove a post that is due. */
  async #undo(server: WorldServer): Promise<void> {
    const transaction = this.#transactions.at(-1);
    const query = `mutation { undo(transaction: "${transaction}") { __typename } }`;
    if (transaction) await this.#sendStray(server, '/graphql', { query });
  }

  #post({ url }: WorldServer, path: string, body: object): Promise<unknown> {
    const headers = { ...this.#cy, 'content-type': 'application/json' };
    const sent = fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });
    return this.#answerOf(sent.then((response) => response.json()));
  }

  /** Undefined if a fault of the world has swallowed the answer. */
  #answerOf<Answer>(asked: Promise<Answer>): Promise<Answer | undefined> {
    return this.#world.within(patienceMilliseconds, asked).catch(() => undefined);
  }

  async #disturb(): Promise<void> {
    const random = this.#random;
    const seat = random.pick(this.#seats);
    const server = random.pick([...this.#hub.replicas, ...this.#spoke.replicas]);
    const restartTab = () => {
      seat.tab.kill();
      seat.tab = this.#openTab(seat.device);
    };
    const restartServer = () => {
      server.healRedis();
      server.kill();
      return server.start();
    };
    await random.pick<() => unknown>([
      () => seat.device.goOffline(),
      () => seat.device.goOffline(),
      () => seat.device.line.freeze('answers'),
      () => this.#spoke.line.cut(),
      () => server.cutFromRedis(),
      () => this.#heal(),
      () => this.#heal(),
      restartTab,
      restartServer,
    ])();
  }

  #heal(): void {
    for (const server of this.#servers) server.healRedis();
    this.#spoke.line.heal();
    for (const { device } of this.#seats) {
      // The answers that the line has held back are lost, so the device repeats its requests.
      device.line.cut();
      device.goOnline();
    }
  }

  async #restore(backup: Backup): Promise<void> {
    await this.#world.pass(patienceMilliseconds);
    await this.#hub.restore(backup);
    this.#duePosts.clear();
    this.#heal();
    await this.#world.pass(60_000);
    const { data } = await this.#spoke.at(0).ask('{ replica { hub { state } } }', {}, asAdmin);
    if (Object(data).replica.hub.state === 'PAUSED')
      await this.#spoke.at(0).ask('mutation { acceptLoss }', {}, asAdmin);
    await this.#world.pass(60_000);
  }

  async #judge(server: WorldServer): Promise<void> {
    const data = (await this.#answerOf(server.ask(stateQuery, {}, asAdmin)))?.data;
    for (const fault of data ? strayWritesIn(stateOf(data), this.#votes) : []) this.#faults.add(fault);
  }

  /** Once all is sent, each server and each device must have the due posts, and no trace of a stray write. */
  async #end(): Promise<void> {
    this.#heal();
    await this.#world.pass(120_000);
    for (const { tab } of this.#seats) await this.#world.within(600_000, tab.client.synced());
    await this.#world.settled();
    const answers = [
      ...this.#servers.map((server) => server.ask(stateQuery, {}, asAdmin)),
      ...this.#seats.map(({ tab }) => tab.client.execute(stateQuery)),
    ];
    for (const { data } of await Promise.all(answers)) {
      const state = stateOf(data);
      for (const fault of [...strayWritesIn(state, this.#votes), ...missingPostsIn(state, this.#duePosts)])
        this.#faults.add(fault);
    }
  }
}

/** @param answer to one request, or to a batch */
const codesIn = (answer: unknown): readonly unknown[] =>
  [answer].flat().flatMap((one) => Object(one).errors?.map((error: unknown) => Object(error).extensions?.code) ?? []);
