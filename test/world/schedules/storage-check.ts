/**
 * Mends a device's network, and then demands within a bounded time what the client promises whatever its storage does:
 * a verdict on a new mutation, current watches and a true status. After a healing, the device must answer again.
 */
import { z } from 'zod';
import type { Fault, Receipts } from '../model/journal.ts';
import { judgeCurrency } from '../model/storage.ts';
import { mustBeOnDevice, namesErasedFile } from './ending.ts';
import type { Operator } from './operator.ts';
import type { People } from './people.ts';
import { receipts } from './queries.ts';
import type { Seat } from './seat.ts';
import type { Stage } from './stage.ts';
import { type DeviceName, type Edit, homes, servers, uniqueValue } from './steps.ts';

/** Outlasts a client's patience with a silent connection, and its next pause. */
const patienceMilliseconds = 90_000;
/** For a crawling network, a firewall, and a version that a restore has lost. */
const longPatienceMilliseconds = 6 * 60_000;

/** Numbers the further writes of a check. No step has a number that high. */
const offset = 1_000;

const newTopic = (number: number): Edit => ({
  kind: 'upsert',
  document: `topics/t${number}`,
  values: { title: uniqueValue('title', number) },
});

const receiptsType = z.object({ receipts: z.object({ nodes: z.array(z.object({ _id: z.coerce.number() })) }) });

function receiptsIn(data: unknown): Receipts | undefined {
  const nodes = receiptsType.safeParse(data).data?.receipts.nodes;
  return nodes && new Set(nodes.map(({ _id }) => _id));
}

async function* watchFaults(stage: Stage, seat: Seat, committed: Receipts): AsyncGenerator<Fault> {
  const watches = seat.tabs.flatMap(({ watches, tab }) =>
    [...watches].map(([list, watch]) => ({ list, tab, ...watch })),
  );
  for (const { list, tab, query, result } of watches) {
    const name = `${tab.page.process.name} (${list})`;
    if (query.includes(receipts)) yield* judgeCurrency(name, receiptsIn(result?.data), committed);
    const isDue = !seat.outages.isBroken && mustBeOnDevice(seat, list);
    if (isDue && result?.extensions.source !== 'device' && !(await namesErasedFile(stage)))
      yield { kind: 'storage stays away', text: `${name} still asks the server` };
  }
}

/** @param probe the number of the check's own write */
async function* brokenPromises(stage: Stage, user: DeviceName, probe: number): AsyncGenerator<Fault> {
  const seat = stage.seat(user);
  const { data } = await stage.ask({ user, server: homes[user] }, `{ ${receipts} }`);
  const committed = receiptsIn(data) ?? new Set([probe]);
  for (const { number } of seat.tabs.flatMap(({ unanswered }) => [...unanswered]))
    yield { kind: 'no verdict', text: `write ${number} has no result` };
  const write = stage.recorder.write(probe);
  if (!write) yield { kind: 'outdated watch', text: `${user} cannot write, since the home page has not loaded` };
  else if (write.outcome !== 'accepted' || !committed.has(probe))
    yield { kind: 'no verdict', text: `write ${probe} is ${write.outcome} (${write.refusal}), on a working network` };
  yield* watchFaults(stage, seat, committed);
  yield* seat.outages.wrongStatuses();
}

/**
 * A write that is stored just before the storage hangs rightly stays queued. The user then makes a second one.
 * @returns the number of the write that must get the server's verdict
 */
async function makeProbe(stage: Stage, people: People, user: DeviceName, number: number): Promise<number> {
  const { world, recorder } = stage;
  const write = (probe: number) => {
    people.write({ user }, newTopic(probe), probe).catch((error) => recorder.fault('failed step', String(error)));
    return probe;
  };
  write(number);
  if (!stage.seat(user).outages.isBroken) return number;
  await world.pass(15_000);
  const isQueued = recorder.write(number)?.mayBeFromMemory === false;
  return isQueued ? write(number + 2 * offset) : number;
}

export async function checkStorage(stage: Stage, people: People, operator: Operator, user: DeviceName, number: number) {
  const { world, recorder } = stage;
  const seat = stage.seat(user);
  const isSlow = seat.uplink.isHampered || recorder.journal.restores.length > 0;
  const patience = isSlow ? longPatienceMilliseconds : patienceMilliseconds;
  await operator.recover(servers);
  operator.changeLine(user, 'works');
  const deadline = world.now + patience;
  const isReady = () => seat.front.canWrite(newTopic(number)) && seat.front.client.status.get().isConnected;
  // The client may not have noticed yet that its former connection is dead, and the servers need their site's log.
  await world.pass(15_000);
  await world.until(() => isReady() || world.now > deadline);
  // The device shows its own write without a server, so only a colleague's proves that a watch is live.
  const colleague = { user: 'dee', server: homes[user] };
  await people.write(colleague, newTopic(number + offset), number + offset);
  const probe = await makeProbe(stage, people, user, number);
  for (let pause = 1_000; ; pause = Math.min(2 * pause, 15_000)) {
    await world.pass(pause);
    const { value: fault } = await brokenPromises(stage, user, probe).next();
    if (!fault) return;
    if (world.now > deadline) return recorder.fault(fault.kind, `after ${patience / 1_000} s, ${fault.text}`);
  }
}
