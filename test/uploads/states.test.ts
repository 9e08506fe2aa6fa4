/** The state of an attachment at one server after another, a process of its own, was killed. */
import { it } from 'vitest';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { openServer, startServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';

it('an attachment has the state NONE after the only replica with its bytes was killed', async () => {
  await using redis = await startRedisWithLog();
  await using a = await startServer({ REDIS_URL: redis.url, REPLICA_ID: 'a' });
  await using b = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'b' });
  const form = new FormData();
  form.set('file', new Blob(['a flag']), 'flag.txt');
  const uploaded = await fetch(`${a.url}/attachments`, { method: 'POST', body: form });
  const { id }: { readonly id: string } = JSON.parse(await uploaded.text());
  const hasState = async (state: string) => {
    const { data } = await b.ask('query ($id: ID!) { attachment(id: $id) { state } }', { id });
    return JSON.stringify(data) === JSON.stringify({ attachment: { state } });
  };

  await eventually('b knows where the bytes are', () => hasState('REMOTE'));
  await a.kill();
  await eventually('b knows that they are gone', () => hasState('NONE'));
});
