/** The hub, the spoke and the devices of a schedule. */

import { z } from 'zod';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { collectionOf } from '../model/journal.ts';
import { admin, isAccountant } from '../model/rights.ts';
import { Wiretap } from '../network/wiretap.ts';
import type { WorldServer } from '../server.ts';
import type { Site, Spoke } from '../site.ts';
import type { World } from '../world.ts';
import type { Setup } from './app-tab.ts';
import { clinic } from './clinic.ts';
import { bystanders, firstDocuments } from './first-documents.ts';
import { changesOf, documentOf, upsertsOf } from './mutations.ts';
import { marksOf } from './prying.ts';
import type { Recorder } from './recorder.ts';
import { Seat } from './seat.ts';
import { type Actor, type DeviceName, devices, homes, type ServerName, type Step, servers } from './steps.ts';

const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, SPOKE_SECRET: `${jwtSecret}, for spokes` };

const errorType = z.object({
  message: z.string(),
  extensions: z.object({ code: z.string(), retry: z.string().optional() }),
});
const answerType = z.object({
  data: z.record(z.string(), z.unknown()).nullish(),
  errors: z.array(errorType).optional(),
  extensions: z
    .object({
      source: z.string().optional(),
      pending: z.boolean().optional(),
      missing: z.array(z.unknown()).optional(),
      stale: z.boolean().optional(),
      partial: z.boolean().optional(),
      causality: z.object({ transaction: z.string().optional() }).optional(),
    })
    .optional(),
});
export type Answer = z.infer<typeof answerType>;

async function tokenFor(user: string, { journal }: Recorder): Promise<string> {
  if (user === admin) return adminSecret;
  const exp = Math.floor(Date.now() / 1_000) + 7 * 86_400;
  return await tokenOf({ sub: user, exp, roles: isAccountant(journal, user) ? ['billing'] : [] });
}

function setupOf(device: DeviceName, steps: readonly Step[]): Setup {
  const [budget] = steps.flatMap((step) => (step.kind === 'autoSync' && step.device === device ? step.budget : []));
  return { budget, awaitsVerdicts: steps.some((step) => step.kind === 'verdicts' && step.device === device) };
}

export class Stage {
  readonly world: World;
  readonly recorder: Recorder;
  readonly hub: Site;
  readonly spoke: Spoke;
  readonly seats: Seat[] = [];
  readonly #tokensByUser = new Map<string, string>();

  private constructor(world: World, recorder: Recorder, hub: Site, spoke: Spoke) {
    this.world = world;
    this.recorder = recorder;
    this.hub = hub;
    this.spoke = spoke;
  }

  static async open(world: World, recorder: Recorder, steps: readonly Step[]): Promise<Stage> {
    const hub = await world.openSite({ collections: clinic(new Set(), recorder), settings, replicas: 2 });
    const stage = new Stage(world, recorder, hub, await hub.openSpoke('branch', { kind: 'branch' }));
    await stage.#fill();
    await world.settled(1_000);
    for (const name of devices) {
      const server = stage.server(homes[name]);
      const device = await world.openDevice({ name, token: await tokenFor(name, recorder), server });
      device.wiretap = new Wiretap(() => world.now);
      stage.seats.push(new Seat(world, device, server, recorder, setupOf(name, steps)));
    }
    // `synced` fails while a chunk is missing.
    if (world.lateChunks) await world.pass(20_000);
    await Promise.all(stage.seats.map(({ front }) => front.client.synced()));
    return stage;
  }

  server(name: ServerName): WorldServer {
    return name === 'the spoke' ? this.spoke.at(0) : this.hub.at(servers.indexOf(name));
  }

  seat(name: DeviceName): Seat {
    const seat = this.seats.find(({ device }) => device.name === name);
    if (!seat) throw new Error(`${name} has no device`);
    return seat;
  }

  /** A connection keeps its token, so the device connects again, as when the former token expires. */
  async toggleRole(user: DeviceName): Promise<void> {
    const { device } = this.seat(user);
    this.recorder.journal.roleChanges.push({ user, at: this.world.now });
    device.token = await tokenFor(user, this.recorder);
    this.#tokensByUser.set(user, device.token);
    device.line.reset();
  }

  /** @returns the answer's JSON, or undefined if the connection fails */
  async post(user: string, server: ServerName, path: string, body: string | FormData): Promise<unknown> {
    const token = this.#tokensByUser.get(user) ?? (await tokenFor(user, this.recorder));
    this.#tokensByUser.set(user, token);
    const headers = { ...bearer(token), ...(typeof body === 'string' && { 'content-type': 'application/json' }) };
    const at = this.world.now;
    const answer: unknown = await fetch(`${this.server(server).url}${path}`, { method: 'POST', headers, body })
      .then((response) => response.json())
      .catch(() => undefined);
    if (answer !== undefined && user !== admin)
      this.recorder.journal.searched.push({ place: `an answer to ${user}`, at, text: JSON.stringify(answer) });
    return answer;
  }

  /** @returns an empty answer if the connection fails */
  async ask(by: Actor, query: string, variables: Record<string, unknown> = {}, basedOn?: string): Promise<Answer> {
    const answer = by.server
      ? await this.post(by.user, by.server, '/graphql', JSON.stringify({ query, variables }))
      : await this.seat(by.user).front.client.execute(query, variables, { basedOn });
    return answerType.parse(answer ?? {});
  }

  /** @throws {Error} the operation fails */
  async data(by: Actor, query: string, variables: Record<string, unknown> = {}): Promise<Record<string, unknown>> {
    const { data, errors } = await this.ask(by, query, variables);
    if (!data || errors) throw new Error(`${by.user} at ${by.server} gets ${JSON.stringify(errors)} for ${query}`);
    return data;
  }

  /** The first documents are write 0. */
  async #fill(): Promise<void> {
    const entries = Object.entries(firstDocuments);
    this.recorder.journal.writes.push({
      number: 0,
      user: admin,
      device: undefined,
      isAtSpoke: false,
      at: this.world.now,
      hasTrueTime: true,
      form: 'upsert',
      changes: entries.flatMap(([document, values]) => changesOf({ kind: 'upsert', document, values })),
      queued: undefined,
      arrivals: [],
      outcome: 'accepted',
      undos: [],
    });
    const lists: Record<string, readonly object[]> = { receipts: [{ _id: '0' }], posts: bystanders };
    for (const [name, values] of entries)
      lists[collectionOf(name)] = [
        ...(lists[collectionOf(name)] ?? []),
        { ...documentOf(name, values), ...marksOf(name) },
      ];
    const { query, variables } = upsertsOf(lists);
    await this.data({ user: admin, server: 'replica 0' }, query, variables);
  }
}
