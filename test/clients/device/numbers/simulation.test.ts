/** Devices number topics at a hub and two spokes, through cuts, crashes, cleared storages and restores. */
import { expect, it, vi } from 'vitest';
import { logLimits } from '../../../../common/limits/log.ts';
import { reserveDocument } from '../../../../common/sync-documents.ts';
import { Reservations } from '../../../../resolvers/constraints/reservations.ts';
import { seed as firstSeed, scaled } from '../../../seed.ts';
import { adminSecret, bearer } from '../../../server/identity/tokens.ts';
import { allowLoggedError } from '../../../servers/failure-guard.ts';
import type { Random } from '../../../simulation/random.ts';
import type { Backup } from '../../../world/backup.ts';
import type { Device, Tab } from '../../../world/device.ts';
import type { Site, Spoke } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { create, forum, memberToken, numberedBody, resolvers, settings, topicsAt } from './forum.ts';
import { type History, NumberJudge } from './number-judge.ts';

const tabOptions = { sync: [{ collection: 'topics' }], resolvers };

interface Member {
  readonly device: Device;
  readonly tabs: Tab[];
}

class Forum {
  readonly judge = new NumberJudge();
  /** The topics that a device has queued, and that no restore or cleared storage may have taken. */
  readonly owed = new Set<string>();
  readonly #world: World;
  readonly #random: Random;
  readonly #hub: Site;
  readonly #spokes: Spoke[] = [];
  readonly #members: Member[] = [];
  #backup: { readonly copy: Backup; readonly history: History } | undefined;
  #titles = 0;

  constructor(world: World, hub: Site) {
    this.#world = world;
    this.#random = world.randomOf('forum');
    this.#hub = hub;
  }

  async open(): Promise<void> {
    await this.#openSpokes();
    for (const [place, user] of ['ann', 'ann', 'bob'].entries()) {
      const server = this.#anyServer();
      const device = await this.#world.openDevice({ name: `${user}${place}`, server, token: await memberToken(user) });
      this.#members.push({ device, tabs: [device.openTab(tabOptions), device.openTab(tabOptions)] });
    }
    await this.rest();
  }

  async step(): Promise<void> {
    const random = this.#random;
    const member = random.pick(this.#members);
    const choice = random.below(100);
    if (choice < 45) await this.#create(member);
    else if (choice < 55) member.device.goOffline();
    else if (choice < 68) this.#move(member);
    else if (choice < 73) this.#reload(member);
    else if (choice < 79) this.#ask(`mutation { createTopic(topic: { title: "${this.#newTitle()}" }) { __typename } }`);
    else if (choice < 83) await this.#removeOne();
    else if (choice < 90) await this.#cheat();
    else if (choice < 93) random.pick(this.#spokes).line.cut();
    else if (choice < 98) random.pick(this.#spokes).line.heal();
    else await random.pick(this.#hub.replicas).restart();
    await this.#world.pass(random.pick([1, 20, 300, 3_000]));
    await this.#observe();
  }

  async backUp(): Promise<void> {
    await this.#mendLinks();
    this.#backup = { copy: await this.#hub.backup(), history: this.judge.history };
  }

  /**
   * The devices keep their blocks and their unsent mutations. Users come back once the spokes have linked again.
   * @param spokes `kept` ones return their own writes to the hub
   */
  async restore(spokes: 'kept' | 'wiped'): Promise<void> {
    if (this.#backup === undefined) return;
    await this.#mendLinks();
    for (const member of this.#members) await this.#create(member);
    for (const title of this.judge.history.values()) this.owed.delete(title);
    if (spokes === 'wiped') for (const spoke of this.#spokes.splice(0)) await spoke[Symbol.asyncDispose]();
    await this.#hub.restore(this.#backup.copy);
    this.judge.restore(this.#backup.history);
    await this.#world.pass(5_000);
    await (spokes === 'wiped' ? this.#openSpokes() : this.#acceptLoss());
    for (const member of this.#members) member.device.line.leadTo(this.#anyServer());
  }

  async #openSpokes(): Promise<void> {
    for (const name of ['north', 'south']) this.#spokes.push(await this.#hub.openSpoke(name, { kind: 'branch' }));
    await this.#world.settled();
  }

  async #acceptLoss(): Promise<void> {
    await this.#world.pass(2 * logLimits.contextMilliseconds);
    for (const spoke of this.#spokes) await asAdmin(spoke.at(0), 'mutation { acceptLoss }');
    await this.#world.pass(40_000);
  }

  /** Call it at rest, so that no unsent mutation is lost. */
  async clearStorage(): Promise<void> {
    const { device, tabs } = this.#random.pick(this.#members);
    await tabs[0]?.client.clear();
    for (const tab of tabs.splice(0)) tab.kill();
    tabs.push(device.openTab(tabOptions), device.openTab(tabOptions));
  }

  /** All comes back online, and each user retries what was refused. */
  async rest(): Promise<void> {
    for (const { line } of this.#spokes) line.heal();
    for (const { device } of this.#members) device.goOnline();
    for (const { tabs } of this.#members) {
      const [{ client }] = tabs as [Tab];
      await client.synced();
      for (const entry of client.status.get().refused) {
        this.judge.shown.delete(String(entry.variables?.title));
        await entry.retry();
      }
      await client.synced();
      expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
    }
    await this.#world.settled();
    for (const site of [this.#hub, ...this.#spokes]) this.judge.observeAtRest(await topicsAt(site.at(0)));
  }

  /** Devices go offline, so that the sites come to rest without their mutations. */
  async #mendLinks(): Promise<void> {
    for (const { device } of this.#members) device.goOffline();
    for (const { line } of this.#spokes) line.heal();
    await this.#world.pass(40_000);
    await this.#observe();
  }

  async #create({ tabs }: Member): Promise<void> {
    const title = this.#newTitle();
    const { client } = this.#random.pick(tabs);
    // The other tab creates at the same time.
    const titles = this.#random.chance(0.3) ? [title, this.#newTitle()] : [title];
    const clients = [client, ...tabs.map((tab) => tab.client).filter((other) => other !== client)];
    const creations = titles.map(async (one, place) => {
      const number = await create(clients[place] ?? client, one);
      if (number) this.judge.shown.set(one, number);
      if (number !== undefined) this.owed.add(one);
    });
    await Promise.all(creations);
  }

  #move({ device }: Member): void {
    device.line.leadTo(this.#anyServer());
    device.line.reset();
    device.goOnline();
  }

  #reload({ device, tabs }: Member): void {
    tabs.shift()?.kill();
    tabs.push(device.openTab(tabOptions));
  }

  async #removeOne(): Promise<void> {
    await this.#observe();
    const title = [...this.judge.history.values()].at(-1);
    this.#ask(`mutation { removeTopics(where: { title: { eq: "${title}" } }) { ids } }`);
  }

  /** Claims one number at two servers at once: an own one, a used one, or the next that the sequence will give. */
  async #cheat(): Promise<void> {
    const headers = { ...bearer(await memberToken('eve')), 'content-type': 'application/json' };
    const { data } = await this.#hub.at(0).ask(reserveDocument, { sequence: 'topics number', holder: 'eve' }, headers);
    const used = [...this.judge.history.keys()];
    const own: readonly number[] = Object(data)._reserveNumbers ?? [];
    const number = this.#random.pick([own[0] ?? 1, used.at(-1) ?? 1, Math.max(0, ...used, ...own) + 1]);
    for (const { url } of [this.#anyServer(), this.#anyServer()])
      fetch(`${url}/graphql`, { method: 'POST', headers, body: numberedBody('eve', this.#newTitle(), number) }).catch(
        () => {},
      );
  }

  /** A cut may make it fail, or wait. */
  #ask(mutation: string): void {
    this.#anyServer()
      .ask(mutation, {}, bearer(adminSecret))
      .catch(() => {});
  }

  async #observe(): Promise<void> {
    for (const site of [this.#hub, ...this.#spokes]) this.judge.observe(await topicsAt(site.at(0)));
  }

  #anyServer() {
    return this.#random.pick([this.#hub, ...this.#spokes].flatMap(({ replicas }) => replicas));
  }

  #newTitle(): string {
    this.#titles += 1;
    return `topic ${this.#titles}`;
  }
}

async function simulate(seed: number, steps: number) {
  allowLoggedError('the hub lacks writes that this spoke has received from it');
  await using world = await World.open({ seed });
  const forumOfSeed = new Forum(world, await world.openSite({ collections: forum(4), settings, replicas: 2 }));
  const run = async () => {
    for (let step = 0; step < steps; step += 1) await forumOfSeed.step();
  };
  await forumOfSeed.open();
  await run();
  await forumOfSeed.backUp();
  await run();
  await forumOfSeed.rest();
  await forumOfSeed.clearStorage();
  await forumOfSeed.rest();
  await run();
  await forumOfSeed.restore(seed % 2 === 0 ? 'kept' : 'wiped');
  await run();
  await forumOfSeed.rest();
  const { judge, owed } = forumOfSeed;
  const stored = new Set(judge.history.values());
  return {
    violations: [...judge.violations],
    missing: [...owed].filter((title) => !stored.has(title)),
    kept: judge.shown.size,
  };
}

const seeds = Array.from({ length: scaled(2) }, (_, index) => 1_000 * firstSeed + index);

it.for(seeds)('no number is used twice or changes unheard, and no topic is lost: seed %i', async (seed) => {
  const { violations, missing, kept } = await simulate(seed, 12);

  expect({ violations, missing }).toEqual({ violations: [], missing: [] });
  expect(kept).toBeGreaterThan(5);
});

it('the judge notices a server that accepts any number', async () => {
  using _ = vi.spyOn(Reservations.prototype, 'settle').mockReturnValue(undefined);

  expect((await simulate(1, 5)).violations).toContainEqual(expect.stringMatching(/^used twice/));
});

it('the judge notices a server that gives numbers of its own', async () => {
  using _ = vi.spyOn(Reservations.prototype, 'numberFor').mockReturnValue(undefined);

  expect((await simulate(1, 5)).violations).toContainEqual(expect.stringMatching(/^changed unheard/));
});
