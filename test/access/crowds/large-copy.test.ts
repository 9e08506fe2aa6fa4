/** The adapters' reader at one replica, while the other takes the writes. TEST_TIMES=5 gives half a million notes. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { Connection } from '../../../clients/connection/connection.ts';
import { Reader } from '../../../clients/connection/reader.ts';
import type { RowChange } from '../../../clients/connection/row-change.ts';
import { Status } from '../../../clients/connection/status.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { scaled } from '../../seed.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';

const batch = 5_000;
const count = scaled(liveLimits.liveDocuments) + batch;
const timeout = scaled(240_000);

it('a member gains more documents than a result may have, follows them, and loses them', { timeout }, async () => {
  await using redis = await startRedisWithLog();
  const COLLECTIONS = fileURLToPath(new URL('choirs.ts', import.meta.url));
  const settings = { REDIS_URL: redis.url, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, COLLECTIONS };
  await using a = await openServer({ ...settings, REPLICA_ID: 'a' });
  await using b = await openServer({ ...settings, REPLICA_ID: 'b' });
  const put = async (name: string, ...all: readonly object[]) => {
    const upsert = `mutation ($all: [JSON!]!) { upsertMany(collection: "${name}", documents: $all) { __typename } }`;
    expect((await a.ask(upsert, { all }, bearer(adminSecret))).errors).toEqual([]);
  };
  await put('choirs', { _id: 'big' });
  for (let song = 0; song < count / batch; song += 1) {
    await put('songs', { _id: `s${song}`, choir: 'big' });
    await put('notes', ...Array.from({ length: batch }, (_, n) => ({ _id: `${song} ${n}`, song: `s${song}` })));
  }
  const token = await tokenOf({ sub: 'ann' });
  const connection = new Connection({ url: `${b.url}/graphql`, accessToken: () => token, webSocketImpl: WebSocket });
  const [ids, closed] = [new Set<string>(), new AbortController()];
  onTestFinished(() => closed.abort() ?? connection.dispose());
  const next = ({ isWhole, rows }: RowChange<object>) => {
    if (isWhole) ids.clear();
    for (const [id, row] of rows) ids[row ? 'add' : 'delete'](id);
  };
  const options = { tokens: undefined, user: undefined, signal: closed.signal, status: new Status(), next };
  void new Reader({ connection, collection: 'notes' }, options).run();
  const metrics = async () => await (await fetch(`${b.url}/metrics`, { headers: bearer(adminSecret) })).text();
  const isLiveWith = async (size: number) => {
    await expect.poll(() => ids.size, { timeout }).toBe(size);
    await expect.poll(metrics).toMatch(/^tideline_subscriptions 1$/m);
  };
  await isLiveWith(0);

  await put('voices', { _id: 'ann', singer: 'ann', choir: 'big' });
  await isLiveWith(count);
  await put('notes', { song: 's0' }, { song: 'hidden' });
  await isLiveWith(count + 1);
  await put('songs', { _id: 's0', choir: 'other' });
  await isLiveWith(count - batch);
  await put('voices', { _id: 'ann', choir: 'none' });
  await isLiveWith(0);
});
