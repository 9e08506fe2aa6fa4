/** Each cause of an unfinished index: who waits for it, who does not, and how a wait ends. */
import { expect, it, vi } from 'vitest';
import { indexLimits } from '../../../common/limits/indexes.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import { Bursts } from '../../../replica/sync/bursts.ts';
import { admin, user } from '../../access/closed-site.ts';
import { temporaryFolder, timers } from '../../replica/replicas.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { type Addition, fill, HeldBuilds, insert, settingsIn, size, watchReads } from './tracker.ts';

// After its start, a server reads all documents in the background to report those that do not fit the definitions.
vi.mock('../../../server/stored-values.ts', () => ({ reportMisfits: async () => {} }));

const few = size / 3;
const byPoints = '{ issues(where: { points: { eq: 7 } }) { nodes { _id } } }';
const found = { issues: { nodes: [{ _id: 'i7' }] } };
const newIssue = 'mutation { upsertIssue(issue: { team: "t1" }) { __typename } }';
const timeout = 120_000;

const isIndexed = ({ tideline }: EmbeddedServer) => tideline.replica.status.unindexedCount === 0;

/** The tracker's server after a deploy. The build of its new index stands still. */
async function deployed(
  folder: string,
  added: Addition,
  turns: HeldBuilds,
  given: Timers = timers,
): Promise<EmbeddedServer> {
  {
    await using before = await openServer(await settingsIn(folder));
    await fill(before);
  }
  return await openServer(await settingsIn(folder, added), { turns, timers: given });
}

it(
  'after a deploy, only the requests that need the new index wait for it',
  async () => {
    await using folder = await temporaryFolder();
    const turns = new HeldBuilds();
    await using server = await deployed(folder.path, 'index', turns);
    using _ = turns;
    using reads = watchReads();

    const query = server.ask(byPoints, {}, admin);
    const write = server.ask(
      'mutation { updateIssues(where: { points: { eq: 8 } }, set: { title: "a" }) { __typename } }',
      {},
      admin,
    );
    await eventually('both wait', () => reads.waits === 2);
    expect((await server.ask(newIssue, {}, await user('u1'))).errors).toEqual([]);
    const ofTeam = '{ issues(where: { points: { eq: 1 } }) { totalCount } }';
    expect((await server.ask(ofTeam, {}, await user('u1'))).data).toEqual({ issues: { totalCount: 1 } });
    await server.ask('mutation { updateIssue(id: "i7", set: { points: 0 }) { __typename } }', {}, admin);
    expect([reads.waits, isIndexed(server)]).toEqual([2, false]);
    turns.release();

    // The query shows the version at which it began.
    expect((await query).data).toEqual(found);
    expect((await write).errors).toEqual([]);
    expect(reads.records).toBeLessThan(few);
  },
  timeout,
);

it(
  'a count waits for the index of incomplete documents, and a page does not',
  async () => {
    await using folder = await temporaryFolder();
    const turns = new HeldBuilds();
    await using server = await deployed(folder.path, 'required', turns);
    using _ = turns;
    using reads = watchReads();

    const page = await server.ask('{ issues(first: 1) { nodes { _id } } }', {}, admin);
    expect([page.data, reads.waits]).toEqual([{ issues: { nodes: [{ _id: 'i0' }] } }, 0]);
    const count = server.ask('{ issues(first: 0) { totalCount } }', {}, admin);
    await eventually('the count waits', () => reads.waits === 1);
    turns.release();

    expect((await count).data).toEqual({ issues: { totalCount: size } });
    expect(reads.records).toBeLessThan(few);
  },
  timeout,
);

it(
  'a wait ends at its limit, and later requests scan at once',
  async () => {
    await using folder = await temporaryFolder();
    const turns = new HeldBuilds();
    const limits: (() => void)[] = [];
    const after: Timers['after'] = (milliseconds, call) => {
      if (milliseconds === indexLimits.waitMilliseconds) limits.push(call);
      return timers.after(milliseconds, call);
    };
    await using server = await deployed(folder.path, 'index', turns, { now: () => timers.now(), after });
    using _ = turns;
    using reads = watchReads();
    const withPoints = 'mutation { noteCount(where: { points: { eq: 7 } }) { name } }';

    const waiting = [server.ask(byPoints, {}, admin), server.ask(withPoints, {}, admin)];
    await eventually('both wait', () => reads.waits === 2);
    expect(reads.records).toBeLessThan(few);
    for (const end of limits) end();

    expect((await Promise.all(waiting)).map(({ data }) => data)).toEqual([found, { noteCount: { name: '1' } }]);
    expect((await server.ask(byPoints, {}, admin)).data).toEqual(found);
    expect([limits.length, isIndexed(server)]).toEqual([1, false]);
  },
  timeout,
);

it(
  'a server resolver is not called twice for an index: its first request scans, and the next one waits',
  async () => {
    await using folder = await temporaryFolder();
    const turns = new HeldBuilds();
    await using server = await deployed(folder.path, 'index', turns);
    using _ = turns;
    using reads = watchReads();
    const call = async () => (await server.ask('mutation { countCall }', {}, admin)).data;

    expect(await call()).toEqual({ countCall: 1 });
    reads.reset();
    const next = call();
    expect((await server.ask(newIssue, {}, await user('u1'))).errors).toEqual([]);
    expect(reads.records).toBeLessThan(few);
    turns.release();

    expect(await next).toEqual({ countCall: 2 });
  },
  timeout,
);

it(
  'no write scans after an import, at either replica, after a restart during the merge, or after a load',
  async () => {
    await using redis = await startRedisWithLog();
    await using folder = await temporaryFolder();
    const shared = { ...(await settingsIn(folder.path)), REDIS_URL: `redis://127.0.0.1:${redis.port}` };
    const settingsOf = (name: string) => ({ ...shared, REPLICA_ID: name, DATA_DIR: `${folder.path}/data-${name}` });
    // However slow the machine is, the burst goes on until somebody needs an index.
    using _ = vi.spyOn(Bursts.prototype, 'tick').mockReturnValue();
    using reads = watchReads();
    const awaitedByWrite = async (server: EmbeddedServer) => {
      reads.reset();
      expect((await server.ask(newIssue, {}, await user('u1'))).errors).toEqual([]);
      expect(reads.records).toBeLessThan(few);
      return reads.awaited;
    };
    await using one = await openServer(settingsOf('one'));
    await fill(one);
    {
      await using two = await openServer(settingsOf('two'));
      await using three = await openServer(settingsOf('three'));
      await insert(one, 'comments', indexLimits.burst.least + size, (n) => ({ issue: `i${n % size}` }));
      await Promise.all([two, three].map(({ tideline }) => tideline.replica.catchUp()));
      expect([one, two, three].map(isIndexed)).toEqual([false, false, false]);
      expect([await awaitedByWrite(one), await awaitedByWrite(two)]).toEqual([['comments'], ['comments']]);
    }

    const turns = new HeldBuilds();
    await using restarted = await openServer(settingsOf('three'), { turns });
    using _turns = turns;
    const awaited = awaitedByWrite(restarted);
    await eventually('the write waits', () => reads.waits > 0);
    turns.release();
    expect(await awaited).toEqual(['comments']);

    await using loaded = await openServer(settingsOf('four'));
    await awaitedByWrite(loaded);
  },
  timeout,
);
