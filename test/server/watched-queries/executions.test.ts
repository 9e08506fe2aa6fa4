/** When a watched query is executed, and what it leaves behind. Work pauses wherever it can. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { Secrets } from '../../../server/compression/secrets.ts';
import { Subscription } from '../../../server/subscriptions/subscription.ts';
import { operator, person } from '../../access/rights.ts';
import { type Api, openApi } from '../../schema/api.ts';
import { at } from '../../schema/live-selections/site.ts';
import { there } from '../../servers/there.ts';
import { TestReader } from '../subscriptions/test-reader.ts';
import collections, { load } from './collections.ts';
import { garden, mutationOf, soon, task, type Write } from './watchers.ts';

const definitions = checkDefinitions(collections);
let api: Api;
const opened: Subscription[] = [];

const write = (...writes: readonly Write[]) => api.as(operator).run(mutationOf(writes));
const patchOf = async (reader: TestReader) => at(await reader.next(), 'extensions.patch');
const loadIs = (value: number) => [{ op: 'replace', path: '/data/load', value }];

async function watch(query: string, reader = new TestReader()): Promise<TestReader> {
  const subscription = await api.as(person('ann')).open(query, undefined, reader);
  if (subscription instanceof Subscription) opened.push(subscription);
  return reader;
}

/** Resolves when an execution has read. It goes on once the result is called. */
const heldExecution = () =>
  new Promise<() => void>((held) => {
    load.afterReading = () => {
      load.afterReading = nextTurn;
      return new Promise<void>((goOn) => held(goOn));
    };
  });

beforeEach(async () => {
  Object.assign(load, { calls: 0, afterReading: nextTurn });
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions), turnMilliseconds: 0 });
  await write(garden, task('1', { title: 'dig', hours: 1 }));
});

afterEach(async () => {
  await using _ = api;
  for (const subscription of opened.splice(0)) subscription.leave();
  expect(api.execution.subscriptions.topics()).toEqual([]);
  expect(api.replica.counters).toMatchObject({ liveQueries: 0, liveReaders: 0 });
});

describe('a watched query', () => {
  it('is not executed for documents and fields that its reader cannot see', async () => {
    const reader = await watch('{ load tasksAggregate { groups { count } } collections { documentCount } }');
    await reader.next();

    await write(['projects', 'q', { members: { bob: true } }], task('2', { project: 'q', hours: 5 }));
    await write(['tasks', '1', { secret: 1 }]);
    await write(['tasks', '1', { price: 1 }]);
    await write(['tasks', '2'], ['others', '1', {}]);
    await write(task('1', { hours: 2 }));

    expect([await patchOf(reader), load.calls]).toEqual([loadIs(2), 2]);
  });

  it('takes all writes during an execution into one more, for all its readers', async () => {
    const readers = [await watch('{ load }'), await watch('{ load }')];
    const held = heldExecution();
    load.calls = 0;
    await write(task('1', { hours: 2 }));
    const goOn = await held;

    for (let hours = 3; hours <= 20; hours += 1) await write(task('1', { hours }));
    goOn();

    for (const reader of readers) {
      await reader.next();
      expect([await patchOf(reader), await patchOf(reader)]).toEqual([loadIs(2), loadIs(20)]);
    }
    expect(load.calls).toBe(2);
  });

  it('gives a new reader nothing from an execution that began before the access was lost', async () => {
    const held = heldExecution();
    const early = watch('{ load }');
    const goOn = await held;
    await write(['projects', 'p', { members: { ann: false } }]);

    const late = watch('{ load }');
    goOn();

    expect((await (await late).next())?.data).toEqual({ load: 0 });
    expect((await (await early).next())?.data).toEqual({ load: 1 });
    expect(await patchOf(await early)).toEqual(loadIs(0));
  });

  it('notices a write during its first execution', async () => {
    const held = heldExecution();
    const watching = watch('{ load }');
    const goOn = await held;

    await write(task('2', { hours: 2 }));
    goOn();

    await (await watching).next();
    expect(await patchOf(await watching)).toEqual(loadIs(3));
  });

  it('L33: sends a slow reader one patch for all that it missed', async () => {
    const query = '{ load task(id: "1") { title } }';
    const [slow, fast] = [await watch(query, new TestReader({ unsentBytes: 1 })), await watch(query)];
    await fast.next();

    for (const fields of [{ hours: 2 }, { title: 'sow' }, { hours: 3 }, { title: 'dig' }]) {
      await write(task('1', fields));
      await fast.next();
    }

    await slow.next();
    expect([await patchOf(slow), slow.unread]).toEqual([loadIs(3), []]);
  });

  it('tries again after an unexpected error, without a write', async () => {
    load.afterReading = () => Promise.reject(new Error('another service is down'));
    const reader = await watch('{ load }');
    await reader.next();

    load.afterReading = nextTurn;

    expect(await patchOf(reader)).toEqual([
      { op: 'remove', path: '/errors' },
      { op: 'replace', path: '/data', value: { load: 1 } },
    ]);
  });

  it('L81: compresses no patch', async () => {
    const reader = await watch('{ task(id: "1") { title } }');

    await write(task('1', { title: 'long '.repeat(2_000) }));

    await soon(() => reader.unread.length).toBe(2);
    const { payload } = there(reader.unread[1], 'patch');
    expect(payload.deflatedFrames(new Secrets(definitions))).toBe(payload.webSocketFrames);
  });

  it('follows hundreds of reads, and replaces a result that is shorter than its patch', async () => {
    const documents = Array.from({ length: 600 }, (_, n) => ({ _id: `q${n}`, members: { ann: true } }));
    const insert =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "projects", documents: $documents) { __typename } }';
    await api.as(operator).run(insert, { documents });
    const reader = await watch('{ projects(first: 700) { nodes { _id tasks { totalCount } } } }');
    await reader.next();

    await write(task('2', { project: 'q99' }));
    expect(await patchOf(reader)).toEqual([
      { op: 'replace', path: '/data/projects/nodes/600/tasks/totalCount', value: 1 },
    ]);
    await api.as(operator).run('mutation { removeMany(collection: "projects", where: {}, all: true) { __typename } }');

    expect(await patchOf(reader)).toEqual([{ op: 'replace', path: '', value: { data: { projects: { nodes: [] } } } }]);
  });

  it('ends when its result grows too large', async () => {
    const titles = Array.from({ length: 200 }, (_, n) => `t${n}: title`);
    const reader = await watch(`{ task(id: "1") { ${titles.join(' ')} } }`);
    await reader.next();

    await write(task('1', { title: 'long '.repeat(10_000) }));

    await expect(reader.next()).rejects.toMatchObject({ extensions: { code: 'PAYLOAD_TOO_LARGE' } });
  });

  it('keeps nothing of a reader who leaves during the first execution', async () => {
    const [held, reader] = [heldExecution(), new TestReader()];
    const watching = watch('{ load }', reader);

    reader.isHere = false;
    (await held)();
    await watching;

    expect([reader.unread, api.replica.counters.liveReaders]).toEqual([[], 0]);
  });

  it('keeps nothing of a reader who leaves during a later execution', async () => {
    const reader = await watch('{ load collections { name } }');
    await reader.next();
    const held = heldExecution();
    await write(task('1', { hours: 2 }));
    const goOn = await held;

    opened.pop()?.leave();
    goOn();
    await write(task('1', { hours: 3 }));

    expect([reader.unread, load.calls, api.replica.counters.liveReaders]).toEqual([[], 2, 0]);
  });
});
