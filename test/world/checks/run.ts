/** Runs a schedule of the hotel at three replicas, and has the judge replay what they have committed. */
import { z } from 'zod';
import { logLimits } from '../../../common/limits/log.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { sizesOf } from '../../simulation/sizes.ts';
import type { Failure, Outcome } from '../schedules/shrink.ts';
import type { Site } from '../site.ts';
import { World } from '../world.ts';
import { formerCollections, hotel } from './app.ts';
import { type CheckSchedule, replicaCount, type Step } from './draw.ts';
import { Guests } from './guests.ts';
import { type Evidence, Judge } from './judge.ts';
import { blankRows, firstRows, type State } from './model.ts';
import { Operator } from './operator.ts';
import { Tape } from './tape.ts';

const asAdmin = bearer(adminSecret);
const endingMilliseconds = 10 * 60_000;
const lossReport = 'the log was rolled back, and the conditions of these transactions fail now';
/** P44. A replica may stop until the others have restored what it no longer keeps. The run fails if it stays so. */
const stopReport = 'this replica has stopped taking part';
const lateType = z.object({ late: z.array(z.object({ transaction: z.string() })) });

const selectionOf = (collection: string, key: string) =>
  collection === 'stays' && key === 'room' ? 'room: roomId' : key;

const stateQuery = `{ ${Object.entries(blankRows).map(([collection, row]) => {
  const fields = Object.keys(row).map((key) => selectionOf(collection, key));
  return `${collection}(first: 1000) { nodes { _id ${fields} } }`;
})} }`;

const rowType = z.object({ _id: z.string() }).catchall(z.union([z.string(), z.number(), z.boolean(), z.null()]));

function stateIn({
  data,
  errors = [],
}: {
  readonly data?: unknown;
  readonly errors?: readonly unknown[] | undefined;
}): State {
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  const lists = Object.entries(z.record(z.string(), z.object({ nodes: z.array(rowType) })).parse(data));
  return new Map(lists.flatMap(([collection, { nodes }]) => nodes.map((row) => [`${collection}/${row._id}`, row])));
}

/** Snapshots are frequent and have many chunks, and in half of all worlds the recent history is very short. */
async function openSite(world: World, seed: number, pay: (id: string) => void): Promise<Site> {
  const random = world.randomOf('sizes');
  world.replacements.set(logLimits.recentHistory, { records: random.pick([2, 10, 100_000, 100_000]) });
  world.replacements.set(snapshotLimits, { snapshotGrowth: random.pick([0.02, 0.1]) });
  const site = await world.openSite({
    collections: defineCollections(formerCollections, { api: { generic: true } }),
    settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret },
    sizes: sizesOf(seed),
    system: { timing: { snapshotMinimumBytes: 1, chunkDocuments: random.pick([2, 4, 8]), newLogKeepMilliseconds: 0 } },
  });
  const upserts = firstRows.map(([collection, row], index) => {
    const fields = Object.entries(row).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
    return `row${index}: upsertMany(collection: "${collection}", documents: [{ ${fields} }]) { __typename }`;
  });
  const { errors } = await site.at(0).ask(`mutation { ${upserts} }`, {}, asAdmin);
  if (errors.length > 0) throw new Error(JSON.stringify(errors));
  await site.deploy({ collections: hotel(pay) });
  while (site.replicas.length < replicaCount) await site.addHost().start();
  return site;
}

class Run {
  readonly effects: string[] = [];
  readonly #world: World;
  readonly #site: Site;
  readonly #guests: Guests;
  readonly #operator: Operator;

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
    this.#guests = new Guests(world, site);
    this.#operator = new Operator(world, site);
  }

  /** No step waits for the one before it. */
  async play(steps: readonly Step[]): Promise<Pick<Evidence, 'requests' | 'states' | 'lost'>> {
    const world = this.#world;
    await this.#guests.arrive();
    const begun: Promise<unknown>[] = [];
    for (const step of steps) {
      world.trace.add('* step', () => inWords(step));
      const taken = this.#take(step).then((result) => result !== false && this.effects.push(step.kind));
      begun.push(taken.catch((error) => world.report(`step ${step.number}`, String(error))));
      if (step.pauseMilliseconds > 0) await world.pass(step.pauseMilliseconds);
    }
    await Promise.all(begun);
    await world.settled();
    await world.within(endingMilliseconds, this.#guests.leave());
    await this.#site.addHost().start();
    await world.settled();
    return { requests: this.#guests.requests, states: await this.#states(), lost: this.#lost() };
  }

  /** @returns false if the step had no effect */
  async #take(step: Step): Promise<unknown> {
    switch (step.kind) {
      case 'send':
        return await this.#guests.send(step);
      case 'queue':
        return await this.#guests.queue(step.user, step.calls);
      case 'offline':
      case 'lose answers':
        return await this.#disconnect(step);
      case 'rollback':
      case 'failover':
      case 'flush':
        return await this.#operator.lose(step);
      default:
        return await this.#operator.disturb(step);
    }
  }

  async #disconnect({ kind, user, milliseconds }: Step & { kind: 'offline' | 'lose answers' }): Promise<void> {
    const { device } = this.#guests.seatOf(user);
    if (kind === 'offline') device.goOffline();
    else device.line.freeze('answers');
    await this.#world.pass(3 * milliseconds);
    device.line.cut();
    device.goOnline();
  }

  #states(): Promise<Evidence['states']> {
    const ofReplicas = this.#site.replicas.map(async (server) => ({
      reader: server.name,
      state: stateIn(await server.ask(stateQuery, {}, asAdmin)),
    }));
    const ofDevices = this.#guests.seats.map(async ({ user, client }) => ({
      reader: `the device of ${user}`,
      user,
      state: stateIn(await client.execute(stateQuery)),
    }));
    return Promise.all([...ofReplicas, ...ofDevices]);
  }

  #lost(): Evidence['lost'] {
    const reports = this.#site.replicas.flatMap(({ log }) => log.filter(({ message }) => message.includes(lossReport)));
    return new Set(reports.flatMap(({ fields }) => lateType.parse(fields).late.map(({ transaction }) => transaction)));
  }
}

/** @param breach puts a fault into the product, for the time of this world */
export async function runChecks(
  { seed, steps }: CheckSchedule,
  isTraced = false,
  breach?: (world: World) => void,
): Promise<Outcome> {
  // The steps bring about outages. Any other logged error becomes a fault of the outcome below.
  allowAnswer(503, '/');
  allowLoggedError('');
  await using world = await World.open({ seed, isTraced });
  breach?.(world);
  const isLarge = seed % 2 === 0;
  if (isLarge) world.replacements.set(transactionLimits, { hashedNearMatches: 0 });
  const tape = new Tape(world);
  const payments = new Map<string, number>();
  const site = await openSite(world, seed, (id) => payments.set(id, (payments.get(id) ?? 0) + 1));
  const run = new Run(world, site);
  const played = await run.play(steps).catch((error) => world.report('the end', String(error)));
  const { redis } = site.redis;
  const head = redis.head();
  const log = head ? tape.historyOf(head, redis.snapshots.manifest()?.closedLogs) : [];
  const judge = played ? new Judge({ ...played, payments, log, tape, isLarge }) : undefined;
  const logged = world.errors
    .filter((text) => !text.includes(lossReport) && !text.includes(stopReport))
    .map((text) => ({ kind: 'error', text }));
  return {
    faults: [...tape.faults, ...(judge?.faults ?? []), ...logged],
    effects: [...run.effects, ...tape.effects, ...(judge?.effects ?? [])],
    answers: played?.requests.length ?? 0,
    trace: [...world.trace.lines],
  };
}

function inWords({ number, kind, pauseMilliseconds, ...details }: Step): string {
  const words = Object.entries(details).map(([name, value]) =>
    Array.isArray(value) ? value.map((call) => Object.values(call).join(' ')).join(' + ') : `${name}: ${value}`,
  );
  return `${number}. ${kind} (${words.join(', ')}); ${pauseMilliseconds} ms pass`;
}

export function reportChecks({ schedule: { seed, steps }, fault }: Failure<CheckSchedule>): string {
  return [
    `Seed ${seed} fails (${fault.kind}): ${fault.text}`,
    ...steps.map((step) => `  ${inWords(step)}`),
    `Replay: npm run simulate:world -- --checks --seed ${seed} --steps ${steps.map(({ number }) => number).join() || 0}`,
  ].join('\n');
}
