/** A rolling restart of a hub behind nginx, with the configuration of docs/guide/scaling.md. */
import { expect, it } from 'vitest';
import { forReplicas, startNginx } from '../../guide/nginx.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedis } from '../../servers/redis.ts';
import { openHub } from '../../servers/sites.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { asAdmin, asUser, errorsOf, order, recordingLogger, secrets } from './shop.ts';
import { replicaAt, run, soon } from './watched.ts';

const linkedTo = ({ tideline }: EmbeddedServer) => tideline.replica.spokes.connected.map(({ name }) => name).sort();

it('spokes move from a replica that drains to another, and each write counts once', async () => {
  await using folder = await temporaryFolder();
  await using redis = await startRedis({ appendOnly: false });
  const environment = { ...secrets, SHUTDOWN_DELAY_SECONDS: '1' };
  await using leaving = await openHub({ redisUrl: redis.url, environment });
  const ports = [Number(new URL(leaving.url).port), await freePort(), await freePort()];
  await using nginx = await startNginx(folder.path, forReplicas(ports));
  const logger = recordingLogger();
  const options = { environment: { HUB_URL: `http://127.0.0.1:${nginx.port}` }, system: { logger } };
  await using seven = await leaving.openSpoke('store-7', options);
  await using _ = await leaving.openSpoke('store-8', options);
  await using staying = await openServer({ ...leaving.environment, REPLICA_ID: 'staying', PORT: `${ports[1]}` });
  await order(seven, 'tea', '7');
  expect(linkedTo(leaving)).toEqual(['store-7', 'store-8']);

  const ada = await asUser('ada');
  const sell = 'mutation { updateOrder(id: "tea", increment: { quantity: 1 }) { __typename } }';
  let [sold, isDrained] = [0, false];
  void leaving.tideline.drain().then(() => (isDrained = true));
  for (; !isDrained; sold += 1) expect(await errorsOf(seven, sell, ada)).toEqual([]);

  await expect.poll(() => [leaving, staying].map(linkedTo)).toEqual([[], ['store-7', 'store-8']]);
  await leaving.tideline.close();
  await soon(() => run(staying, '{ order(id: "tea") { quantity } }', {}, asAdmin)).toEqual({
    order: { quantity: sold },
  });
  const moved = { state: 'FOLLOWING', problem: null, replica: staying.tideline.replica.id };
  await soon(() => replicaAt(staying, 'spokes { state problem replica }', asAdmin)).toEqual({ spokes: [moved, moved] });
  expect([logger.about('was lost'), logger.about('error: ')]).toEqual([[], []]);
});
