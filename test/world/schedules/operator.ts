/** Takes the steps that concern lines and servers. A method that returns false had nothing to do. */
import { z } from 'zod';
import type { Backup } from '../backup.ts';
import { collectionOf, idOf, type Receipts } from '../model/journal.ts';
import { admin } from '../model/rights.ts';
import { clinic, type DeployedChange } from './clinic.ts';
import { requestOfEdition } from './library.ts';
import { receipts } from './queries.ts';
import type { Stage } from './stage.ts';
import { type DeviceName, hubServers, type lineStates, type ServerName, type serverEvents, servers } from './steps.ts';

export const adminAtHub = { user: admin, server: 'replica 0' } as const;
const adminAtSpoke = { user: admin, server: 'the spoke' } as const;
const linkType = z.object({ hub: z.object({ state: z.string(), backlog: z.number() }) });

export class Operator {
  readonly #stage: Stage;
  #backup: { readonly backup: Backup; readonly kept: Receipts } | undefined;
  readonly #deployed = new Set<DeployedChange>();
  #hasLeaflets = false;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  changeLine(of: DeviceName | 'the spoke', state: (typeof lineStates)[number]): void {
    const seat = of === 'the spoke' ? undefined : this.#stage.seat(of);
    const { line } = seat?.device ?? this.#stage.spoke;
    if (state === 'is cut') line.cut();
    else if (state === 'hangs') line.hang();
    else if (state === 'loses answers') line.freeze('answers');
    else if (state === 'is slow') line.limit(8_000);
    else if (state === 'is delayed') line.delay(400);
    else {
      // The answers that the line has held back are lost.
      if (line.held > 0) line.cut();
      (seat?.uplink ?? line).heal();
      seat?.device.announce('online');
    }
  }

  async changeServer(name: ServerName, event: (typeof serverEvents)[number]): Promise<boolean> {
    const server = this.#stage.server(name);
    const { journal } = this.#stage.recorder;
    journal.firstOutageAt = Math.min(journal.firstOutageAt, this.#stage.world.now);
    if (event === 'recovers') await this.recover([name]);
    else if (!server.process) return false;
    else if (event === 'is killed') server.kill();
    else if (event === 'freezes') server.freeze();
    else server.cutFromRedis(event === 'is cut from Redis' ? 'reset' : 'silently');
    return true;
  }

  async recover(names: readonly ServerName[]): Promise<void> {
    for (const server of names.map((name) => this.#stage.server(name))) {
      server.healRedis();
      server.resume();
      if (!server.process) await server.start();
    }
  }

  async deploy(change: DeployedChange): Promise<void> {
    const { hub, spoke, recorder, world } = this.#stage;
    const { journal } = recorder;
    if (!this.#deployed.delete(change)) this.#deployed.add(change);
    if (change === 'other read rules') journal.firstRuleChangeAt = Math.min(journal.firstRuleChangeAt, world.now);
    await this.recover(servers);
    for (const site of [hub, spoke]) await site.deploy({ collections: clinic(this.#deployed, recorder) });
    if (change === 'no reset code') journal.fieldRemovedAt = world.now;
  }

  async addReplicaFor(name: DeviceName): Promise<void> {
    const { uplink, device } = this.#stage.seat(name);
    const server = this.#stage.hub.addHost();
    await server.start();
    uplink.leadTo([server]);
    device.line.reset();
  }

  async publish(edition: number): Promise<boolean> {
    if (edition > 0 && !this.#hasLeaflets) return false;
    const { query, variables } = requestOfEdition(edition);
    const { data, errors } = await this.#stage.ask(adminAtHub, query, variables);
    if (errors?.some(({ extensions }) => extensions.retry === 'never')) throw new Error(errors[0]?.message);
    this.#hasLeaflets = true;
    return Boolean(data) && !errors;
  }

  /** Sends what `tideline migrate` sends. */
  async migrate(): Promise<boolean> {
    if (!this.#deployed.has('migrate')) return false;
    const { recorder } = this.#stage;
    const documents = new Set(
      recorder.journal.writes.flatMap(({ changes }) => changes.map(({ document }) => document)),
    );
    const mutation = `mutation ($collection: String!, $ids: [ID!]!) {
      migrateDocuments(collection: $collection, ids: $ids) { _id problem }
    }`;
    let hasMigrated = false;
    for (const collection of ['charts', 'notes', 'topics']) {
      const ids = [...documents].filter((name) => collectionOf(name) === collection).map(idOf);
      const { data, errors } = await this.#stage.ask(adminAtHub, mutation, { collection, ids });
      recorder.note('migrate', () => JSON.stringify(errors ?? data));
      const listed = z.array(z.object({ problem: z.string().nullable() })).parse(data?.migrateDocuments ?? []);
      hasMigrated ||= listed.some(({ problem }) => problem === null);
    }
    return hasMigrated;
  }

  async backUp(): Promise<void> {
    const { hub, recorder, world } = this.#stage;
    await this.recover(hubServers);
    await world.pass(5_000);
    const data = await this.#stage.data(adminAtHub, `{ ${receipts} }`);
    const kept = recorder.screen(data, { reader: 'the admin', user: admin }).receipts;
    this.#backup = { kept, backup: await hub.backup() };
  }

  async restore(): Promise<boolean> {
    if (!this.#backup) return false;
    const { hub, recorder, world } = this.#stage;
    recorder.journal.restores.push({ at: world.now, kept: this.#backup.kept });
    await hub.restore(this.#backup.backup);
    await world.pass(5_000);
    await world.within(5_000, this.mendLink()).catch(() => false);
    return true;
  }

  /** Accepts the loss if a restore has paused the spoke. @returns whether the spoke has sent all its writes */
  async mendLink(): Promise<boolean> {
    const { data } = await this.#stage.ask(adminAtSpoke, '{ replica { hub { state backlog } } }');
    const link = linkType.safeParse(data?.replica).data?.hub;
    if (link?.state === 'PAUSED' && this.#stage.recorder.journal.restores.length > 0)
      await this.#stage.ask(adminAtSpoke, 'mutation { acceptLoss }');
    return link?.state === 'FOLLOWING' && link.backlog === 0;
  }
}
