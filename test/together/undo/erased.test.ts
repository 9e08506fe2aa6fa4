/** An undo beside an erasure whose job has not begun, at two replicas. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { RedisLog } from '../../../replica/redis/log.ts';
import { ErasureJob } from '../../../server/erasure/job.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { remove, upsert } from '../earlier/site.ts';
import { openApp, openEmpty, task, undoOf } from './site.ts';

let redis: Awaited<ReturnType<typeof startRedisWithLog>>;
beforeAll(async () => {
  redis = await startRedisWithLog();
});
afterAll(() => redis[Symbol.asyncDispose]());

it.each([
  ['erase', 'undo'],
  ['undo', 'erase'],
] as const)('X14: a task stays away if the log gets %s, and then an %s that had not seen it', async (first, second) => {
  using _ = vi.spyOn(ErasureJob.prototype, 'run').mockResolvedValue();
  const a = await openApp({ redisUrl: `redis://127.0.0.1:${redis.port}` });
  const b = await openEmpty({ environment: { ...a.environment, REPLICA_ID: 'b' } });
  await a.ann.did(`${task('u')} ${upsert('comments', '_id: "c", task: "t", user: "ann"')}`);
  const comment = await a.ann.did(remove('comments', 'c'));
  const both = await a.ann.send(`${remove('tasks', 't')} u: ${remove('tasks', 'u')}`);
  await b.ann.read('teams', 'red', both.token);
  const fields = {
    erase: 'erase(collection: "tasks", id: "t") { state }',
    undo: undoOf(both.extensions.causality.transaction),
  };

  const { append } = RedisLog.prototype;
  let overtaking: Promise<string> | undefined;
  using __ = vi.spyOn(RedisLog.prototype, 'append').mockImplementation(async function (this: RedisLog, batch, ...rest) {
    if (batch.transactions[0]?.origin.startsWith('b.')) {
      overtaking ??= a.admin.did(fields[first]);
      await overtaking;
    }
    return append.call(this, batch, ...rest);
  });

  await b.admin.did(fields[second]);
  await b.admin.undo(comment);

  expect(await b.admin.all('tasks', 'comments')).toMatchObject({
    tasks: { nodes: [{ value: { _id: 'u' } }] },
    comments: { nodes: [] },
  });
});
