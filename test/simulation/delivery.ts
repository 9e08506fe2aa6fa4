/**
 * Runs one schedule of a site with sinks. Clients write while faults happen, and several replicas deliver at once, as
 * if each held the lease. Then the faults end, and the receiver must get all that the log has.
 */
import { isDeepStrictEqual } from 'node:util';
import { TidelineError } from '../../common/errors.ts';
import { historyLimits } from '../../common/limits/history.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { EventChange, SinkSelection } from '../../replica/events.ts';
import { documentJson } from '../../replica/store/documents.ts';
import { eventsCollection } from '../../replica/values/collections.ts';
import { historySelection } from '../../replica/versions.ts';
import { BucketOperator } from './bucket-operator.ts';
import { Faults } from './faults.ts';
import { writeUntilAnswered } from './keyed-writes.ts';
import { hasBucket, kinds } from './kinds.ts';
import type { Machine, Running } from './machine.ts';
import { counterCollection, pairCollection } from './observer.ts';
import { eventCollection } from './oracle.ts';
import { Receiver } from './receiver.ts';
import { everything } from './sinks.ts';
import { write } from './workload.ts';
import { InvariantError, World } from './world.ts';

const collections = [eventCollection, counterCollection, pairCollection, 'chaos'];
const sinks: readonly SinkSelection[] = [
  { name: 'all', collections, before: true, isPulled: false },
  // It drops events all the time, also while snapshots are written.
  { name: 'small', collections: undefined, before: false, isPulled: true, keptBytes: 5_000 },
];
/** More than the time after which a waiting transaction is overdue. */
const restMilliseconds = 150_000;

/** @throws {InvariantError} */
export async function runDelivery(seed: number) {
  const world = new World({ seed, isTraced: false });
  const { random } = world;
  const { faults: weights, interval } = random.pick([...kinds, ...kinds.filter(({ faults }) => faults.redisSplit)]);
  const canRollBack = Boolean(weights.redisWipe ?? weights.redisSplit);
  world.snapshotTiming = {
    newLogKeepMilliseconds: canRollBack ? logLimits.newLogKeepMilliseconds : 0,
    snapshotMinimumBytes: random.pick([1, 1, 2_000, Number.POSITIVE_INFINITY]),
    chunkDocuments: random.pick([3, 20, 1_000]),
    ...{ leaseMilliseconds: 500, chunkKeepMilliseconds: 5_000, keepMilliseconds: random.pick([50, 500]) },
  };
  const operator = hasBucket(seed) ? new BucketOperator(world, seed, canRollBack) : undefined;
  world.bucketOperator = operator;
  world.keepsPrefix = random.chance(0.7);
  // In every other schedule, it drops versions all the time.
  const history = historySelection({ days: 30, bytes: seed % 2 === 0 ? 20_000 : historyLimits.keptBytes });
  const receiver = new Receiver(world, collections);
  const declared = new WeakSet<Running>();
  const pursue = (work: Promise<unknown>) => work.catch((error: unknown) => world.violation('client', String(error)));
  world.onReady = (machine) => {
    const { running } = machine;
    if (!running) return;
    pursue(running.replica.events.declare([...sinks, history]).then(() => declared.add(running)));
    pursue(deliver(world, running, receiver));
  };
  const act = () => {
    if (!world.hasClients) return;
    const machine = random.pick(world.machines);
    const { serving } = machine;
    if (serving && declared.has(serving))
      pursue(random.chance(0.2) ? writeUntilAnswered(world, machine) : write(world, machine, serving));
    world.scheduler.after(random.within([0, 80]), act);
  };
  for (let left = 2 + random.below(2); left > 0; left -= 1) world.start(world.addMachine({ disk: random.chance(0.7) }));
  // Replicas that join load a snapshot, and a lost chunk asks for a new one.
  const faults = new Faults(world, { ...weights, ...(canRollBack ? {} : { loseChunk: 2 }), join: 2, leave: 2 });
  act();
  // In some schedules the faults begin before the site has a log, or a sink.
  if (random.chance(0.8)) await world.run(() => world.oracle.events.size > 0, 20_000);
  faults.begin(interval);
  operator?.begin();
  await world.run(() => false, random.within([2_000, 6_000]));
  faults.heal();
  await operator?.heal();
  await comeToRest(world, receiver);
  checkAlike(world);
  checkHistory(world);
  const { received, repeated } = receiver;
  return { received, repeated, snapshots: world.server.redis.snapshots.named, healed: Number(world.wasRolledBack) };
}

/** Delivers some events now and then, and sometimes fails in between, saves its place, or replays. */
async function deliver(world: World, running: Running, receiver: Receiver): Promise<void> {
  const { random } = world;
  const { process, replica } = running;
  const consumer = replica.events.consumer('all');
  // Then one history may have events that nobody has delivered, while another one moves its cursor.
  if (world.hasClients && random.chance(0.5)) return;
  while (!running.isStopping) {
    const events = consumer.peek({ ...everything, events: 1 + random.below(20) });
    await process.sleep(random.within([20, 400]));
    for (const event of events) {
      const problem = receiver.receive(event);
      if (problem !== undefined) world.violation(process.name, problem);
      if (random.chance(0.02)) break;
      consumer.pass(event);
    }
    const replayed = world.hasClients && random.chance(0.02) ? events[0] : undefined;
    const sent = replayed ? replica.events.replay('all', replayed.cursor) : random.chance(0.5) && consumer.save();
    await Promise.resolve(sent).catch((error: unknown) => {
      if (!(error instanceof TidelineError)) throw error;
    });
  }
}

/** Starts every machine that may hold transactions, and a fresh one, and waits until all is delivered. */
async function comeToRest(world: World, receiver: Receiver): Promise<void> {
  world.hasClients = false;
  await world.run(() => world.machines.every(({ running }) => !running?.isStopping), 10_000);
  const fresh = world.addMachine({ disk: true });
  for (const machine of world.machines) if (machine.disk && !machine.running) world.start(machine);
  const isDone = ({ running }: Machine) =>
    !running || (running.replica.status.connected && running.replica.events.status('all')?.waiting === 0);
  // A replica notices a log that was rolled back at its next heartbeat.
  for (const milliseconds of [3_000, 1_000]) {
    await world.run(() => false, milliseconds);
    if (!(await world.run(() => world.isQuiet && world.machines.every(isDone), restMilliseconds)))
      throw new InvariantError('not at rest in time');
  }
  const isOnDisk = () => fresh.disk?.contents.kept.whole?.head.mark === world.server.redis.head()?.mark;
  await world.run(() => world.isQuiet && (isOnDisk() || !world.keepsPrefix), restMilliseconds);
  const missed = receiver.owed(world.oracle.events);
  if (missed !== undefined) throw new InvariantError(`${missed} was never delivered`);
}

/** All replicas store the same, and the last one, which has loaded its state, stores nothing else. */
function checkAlike({ machines, keepsPrefix }: World): void {
  const stored = machines.flatMap(({ running }) => {
    const events = running?.replica.events;
    if (!events) return [];
    const statuses = sinks.map(({ name }) => events.status(name));
    const all = sinks.flatMap(({ name }, index) => events.read(name, statuses[index]?.oldest ?? '', everything) ?? []);
    return [{ statuses, all }];
  });
  if (stored.some((one) => !isDeepStrictEqual(one, stored[0]))) throw new InvariantError('replicas store other events');
  const records = [...(machines.at(-1)?.disk?.contents.kept.documents.values() ?? [])];
  const count = records.filter(({ collection, state }) => collection === eventsCollection && state).length;
  if (keepsPrefix && count !== stored[0]?.all.length)
    throw new InvariantError(`a disk has ${count} events of ${stored[0]?.all.length}`);
}

const factsOf = (
  transaction: string,
  { collection, id, kind, before, after }: Omit<EventChange, 'paths' | 'valuesLeftOut'>,
) => [transaction, collection, id, kind, before && documentJson(before), after && documentJson(after)];

/** By its index, each replica finds the same versions, and they are the newest changes that the sink has. */
function checkHistory({ machines }: World): void {
  const replicas = machines.flatMap(({ running }) => running?.replica ?? []);
  for (const { events, versions } of replicas) {
    const status = versions.status();
    if (!status || !isDeepStrictEqual(status, replicas[0]?.versions.status()))
      throw new InvariantError('replicas have other histories');
    const stored = events.read('all', events.status('all')?.oldest ?? '', everything) ?? [];
    const changes = stored.flatMap((event) =>
      event.kind === 'gap' ? [] : event.changes.map((one) => factsOf(event.id, one)),
    );
    const found = collections
      .flatMap((collection) => [...versions.ofCollection(collection)])
      .sort((one, other) => one.number - other.number)
      .map((one) => factsOf(one.transaction, { ...one, before: one.before(), after: one.after() }));
    const kept = [...versions.since(0)].filter(({ collection }) => collections.includes(collection)).length;
    const expected = status.keptBytes === historyLimits.keptBytes ? changes : changes.slice(changes.length - kept);
    if (!isDeepStrictEqual(found, expected)) throw new InvariantError('the history differs from the events of a sink');
  }
}
