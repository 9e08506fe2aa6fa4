/**
 * Runs one schedule from a seed: a site with clients and faults. Then all faults end, and the site must come to
 * rest without a loss.
 */

import { ReplicaBehindError, TokenUnreachableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import { BucketOperator } from './bucket-operator.ts';
import { Faults } from './faults.ts';
import { finishForgetting, forgets, keepAskingToForget } from './forgetting.ts';
import { writeUntilAnswered } from './keyed-writes.ts';
import { bucketAlone, canRollBack, hasBucket, type Kind, kindOf } from './kinds.ts';
import type { Outcome } from './ledger.ts';
import type { Machine, Running } from './machine.ts';
import { OfflineEditors } from './offline-editors.ts';
import { comeBack, leave } from './returning-reader.ts';
import { problemOfStored } from './stored.ts';
import { TicketOffice } from './ticket-office.ts';
import { followToken, randomQueries, readSlowly, write } from './workload.ts';
import { InvariantError, World } from './world.ts';

export interface Report {
  readonly seed: number;
  readonly kind: string;
  readonly answered: number;
  readonly refused: number;
  readonly unknown: number;
  readonly events: number;
  readonly snapshots: number;
  readonly cameBack: World['cameBack'];
  readonly renewed: number;
  readonly virtualMilliseconds: number;
  /** The violation or error that ended the run. */
  readonly problem: string | undefined;
  readonly trace: readonly string[];
  readonly traceHash: string;
}

export async function runSchedule(seed: number, isTraced: boolean): Promise<Report> {
  const world = new World({ seed, isTraced });
  const kind = kindOf(seed);
  world.trace.add('schedule', () => `${kind.name}, seed ${seed}`);
  let problem: string | undefined;
  try {
    await run(world, kind, seed);
  } catch (error) {
    problem =
      error instanceof InvariantError ? error.message : error instanceof Error ? `${error.stack}` : String(error);
    world.trace.add('schedule', () => `ends: ${problem}`);
  }
  const { ledger, scheduler, trace } = world;
  return {
    seed,
    kind: kind.name,
    answered: ledger.count('answered'),
    refused: ledger.count('refused'),
    unknown: ledger.count('unknown') + ledger.count('committing'),
    events: scheduler.events,
    snapshots: world.server.redis.snapshots.named,
    cameBack: world.cameBack,
    renewed: world.renewed,
    virtualMilliseconds: scheduler.now,
    problem,
    trace: trace.lines,
    traceHash: trace.hash,
  };
}

async function run(world: World, kind: Kind, seed: number): Promise<void> {
  const { random } = world;
  world.queries = randomQueries(random);
  world.isHeavy = random.chance(0.01);
  world.snapshotTiming = {
    // A replica that comes back after a longer time finds a log that began without it, and may not take part.
    newLogKeepMilliseconds: canRollBack(kind) ? logLimits.newLogKeepMilliseconds : random.pick([0, 0, 0, 3_000]),
    // Some schedules have no snapshots; others have one at each heartbeat.
    snapshotMinimumBytes: random.pick([1, 1, 2_000, 20_000, Number.POSITIVE_INFINITY]),
    leaseMilliseconds: random.pick([500, 2_000]),
    chunkKeepMilliseconds: random.pick([1_000, 5_000]),
    chunkDocuments: random.pick([1, 5, 20, 1_000]),
    keepMilliseconds: random.pick([50, 500]),
    siteMilliseconds: random.pick([200, 2_000]),
  };
  const operator = hasBucket(seed) ? new BucketOperator(world, seed, canRollBack(kind)) : undefined;
  world.bucketOperator = operator;
  world.keepsPrefix = random.chance(0.7);
  world.isRedisVolatile = seed % 7 < 4;
  world.contextMilliseconds = random.pick([60_000, 60_000, 3_000]);
  const count = 2 + random.below(3);
  for (let index = 0; index < count; index += 1)
    world.addMachine({ disk: random.chance(0.7), rate: random.pick([0.98, 1, 1.01]) });
  for (const machine of world.machines)
    world.scheduler.after(random.within([0, 300]), () => startIfDown(world, machine));
  const faults = new Faults(world, kind.faults);
  // In some schedules the faults begin before the site has a log.
  if (random.chance(0.2)) faults.begin(kind.interval);
  else {
    await world.run(() => world.machines.every(({ serving }) => serving), 10_000);
    faults.begin(kind.interval);
  }
  const office = seed % 5 === 0 ? new TicketOffice(world) : undefined;
  const editors = seed % 3 === 0 ? new OfflineEditors(world) : undefined;
  const work = new Work(world, random.pick([40, 80, 160]), office, editors);
  // Some clients have waited for the replica, and write at once.
  world.onReady = (machine) => {
    for (let left = random.chance(0.3) ? 2 : 0; left > 0; left -= 1) act(world, machine);
  };
  work.begin();
  if (forgets(seed)) keepAskingToForget(world);
  operator?.begin();
  // A replica whose steps take more than a millisecond may fall behind its clients without any fault.
  if (kind === bucketAlone && world.sizes.turnMilliseconds <= world.sizes.stepsPerTurn) probeWrites(world);
  // A move takes several snapshots.
  await world.run(() => false, random.within([2_000, 7_000]) * (operator ? 1.5 : 1));
  faults.heal();
  await operator?.heal();
  await comeToRest(world, work);
  if (forgets(seed)) await finishForgetting(world);
  if (operator) {
    await operator.checks.settle(operator.store);
    await world.run(() => false, 1_500);
  }
  await checkAtRest(world);
  office?.checkAtRest();
  editors?.checkAtRest();
  await world.run(() => true, 0);
}

/** The clients. They act until they are stopped. */
class Work {
  readonly #world: World;
  readonly #milliseconds: number;
  readonly #office: TicketOffice | undefined;
  readonly #editors: OfflineEditors | undefined;

  /** @param milliseconds the approximate time between two actions */
  constructor(
    world: World,
    milliseconds: number,
    office: TicketOffice | undefined,
    editors: OfflineEditors | undefined,
  ) {
    this.#editors = editors;
    this.#office = office;
    this.#world = world;
    this.#milliseconds = milliseconds;
  }

  begin(): void {
    const { scheduler, random, machines } = this.#world;
    scheduler.after(random.within([0, 2 * this.#milliseconds]), () => {
      if (!this.#world.hasClients) return;
      const machine = random.pick(machines);
      // Clients come in bunches, so that appends carry more than one transaction.
      for (let left = random.chance(0.2) ? 3 : 1; left > 0; left -= 1) act(this.#world, machine);
      // At several replicas at once, so that their conditions compete.
      for (let left = this.#office ? random.below(4) : 0; this.#office && left > 0; left -= 1)
        pursue(this.#world, this.#office.act(random.pick(machines)));
      if (this.#editors) pursue(this.#world, this.#editors.act(random.pick(machines)));
      this.begin();
    });
  }

  end(): void {
    this.#world.hasClients = false;
  }
}

function act(world: World, machine: Machine): void {
  const { random } = world;
  const running = machine.serving;
  if (!running) return;
  const choice = random.fraction();
  if (choice < 0.1) pursue(world, writeUntilAnswered(world, machine));
  else if (choice < 0.75) pursue(world, write(world, machine, running));
  else if (choice < 0.83) pursue(world, readSlowly(world, machine, running));
  else if (choice < 0.93) pursue(world, followToken(world, machine, running));
  else if (choice < 0.95) leave(world, running);
  else if (choice < 0.98) pursue(world, comeBack(world, machine, running));
  else {
    running.observer.look();
    if (random.chance(0.3)) pursue(world, checkStored(world));
  }
}

/** Checks that a fresh replica could start from the stored data alone. */
async function checkStored(world: World): Promise<void> {
  const buckets = world.bucketOperator?.buckets.map((bucket) => bucket.unharmed());
  const problem = await problemOfStored(world.server.redis, world.oracle, buckets);
  if (problem !== undefined) world.violation('redis', problem);
}

/** Far more than a write takes, and far less than a request to a bucket that is slow or silent. */
const promptMilliseconds = 500;

/** Writes again and again, and expects each answer at once. */
function probeWrites(world: World): void {
  const machine = world.random.pick(world.machines);
  const running = machine.serving?.replica.status.connected ? machine.serving : undefined;
  let outcome: Outcome = 'committing';
  if (running)
    pursue(
      world,
      write(world, machine, running, 'plain').then((given) => (outcome = given)),
    );
  world.scheduler.after(promptMilliseconds, () => {
    if (running && running === machine.serving && outcome !== 'answered')
      world.violation(machine.name, `only the bucket fails, and a write is ${outcome}`);
    if (world.hasClients) probeWrites(world);
  });
}

/** Reports an uncaught error of a client's work as a violation by the replica. */
function pursue(world: World, work: Promise<unknown>): void {
  work.catch((error: unknown) => world.violation('client', error instanceof Error ? `${error.stack}` : String(error)));
}

function startIfDown(world: World, machine: Machine): void {
  if (!machine.running) world.start(machine);
}

/** Time to write a snapshot of some thousand chunks, at a round trip for each. */
const snapshotMilliseconds = 10_000;
/** More than the time after which a waiting transaction is overdue. */
const restMilliseconds = 150_000;

/** Starts every machine that may hold transactions, adds a fresh one, and waits until all are at the end of the log. */
async function comeToRest(world: World, work: Work): Promise<void> {
  await world.run(() => world.machines.every(({ running }) => !running?.isStopping), 10_000);
  for (const machine of world.machines) if (machine.disk) startIfDown(world, machine);
  startIfDown(world, world.addMachine({ disk: false }));
  const isServed = () =>
    world.machines.every(
      ({ running, serving }) => !running || (serving?.replica.status.connected && running.connection.inFlight === 0),
    );
  if (!(await world.run(isServed, restMilliseconds))) throw new InvariantError(`not ready in time: ${describe(world)}`);
  work.end();
  for (const machine of world.machines) {
    const { serving } = machine;
    const outcome = serving && (await writeOnceServed(world, machine, serving));
    if (outcome !== undefined && outcome !== 'answered')
      world.violation(machine.name, `healed, and a write is ${outcome}`);
  }
  if (!(await world.run(() => world.isQuiet, restMilliseconds)))
    throw new InvariantError(`not at rest in time: ${describe(world)}`);
  // A replica that missed messages learns the end of the log from the next heartbeat.
  await world.run(() => false, 1_500);
}

/**
 * Writes, and once more if a replica without a disk refuses: it does so while it loads a snapshot, as the log was
 * trimmed past it.
 */
async function writeOnceServed(world: World, machine: Machine, serving: Running): Promise<Outcome> {
  const outcome = await world.until(write(world, machine, serving, 'plain'));
  if (outcome !== 'refused' || machine.disk) return outcome;
  await world.run(() => serving.replica.status.connected, 10_000);
  return await world.until(write(world, machine, serving, 'plain'));
}

async function checkAtRest(world: World): Promise<void> {
  const { ledger, oracle } = world;
  // A heartbeat may cause a short read of the log, and a snapshot may still be under way.
  if (!(await world.run(() => world.isQuiet, snapshotMilliseconds)))
    throw new InvariantError(`does not stay at rest: ${describe(world)}`);
  for (const { name, running, disk } of world.machines) {
    if (!running) continue;
    const { observer, replica } = running;
    observer.look();
    observer.checkFeeds();
    const { connected, problem } = replica.status;
    if (!connected || problem !== undefined) world.violation(name, `healed, and says: ${problem ?? 'not connected'}`);
    if (observer.position !== oracle.position)
      world.violation(name, `shows ${observer.position}, and the log ends at ${oracle.position}`);
    for (const event of new Set([...ledger.operations.keys(), ...ledger.shown]))
      if (ledger.isOwed(event) && !observer.shown.has(event))
        world.violation(name, `${event} was answered or shown, and is lost`);
    if (disk && !disk.hasFailed && disk.contents.transactions.length + disk.contents.known.entries.length > 0)
      world.violation(name, `its journal still holds ${disk.contents.transactions.length} transactions`);
    for (const given of ledger.tokens) {
      if (!ledger.isReachable(given)) continue;
      const { token } = given;
      await world.until(
        replica.waitFor(token, 1_000).catch((error: unknown) => {
          const isOfAnother = world.wasRolledBack && error instanceof TokenUnreachableError;
          // If no replica noticed that the log was rolled back past the token's position, the position may
          // still be to come.
          const { log, position } = decodeToken(token, 'token');
          const isPastEnd = world.wasRolledBack && log === oracle.log && position > oracle.position;
          const isToCome = isPastEnd && error instanceof ReplicaBehindError;
          if (!isOfAnother && !isToCome) world.violation(name, `cannot reach a token: ${error}`);
        }),
      );
    }
  }
}

function describe(world: World): string {
  const states = world.machines.flatMap(({ name, running }) => {
    if (!running) return [];
    const { ready, problem, version, unsent, waiting } = running.replica.status;
    const { inFlight } = running.connection;
    return [`${name} ${JSON.stringify({ ready, problem, position: version[0]?.position, unsent, waiting, inFlight })}`];
  });
  return `the log ends at ${world.server.redis.head()?.position}; ${states.join('; ')}`;
}
