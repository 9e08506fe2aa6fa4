/** A server says how far the build of a new index is. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Timers } from '../../replica/environment/timers.ts';
import { openSystem } from '../../server/system.ts';
import { admin, user, watch, write } from '../access/closed-site.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer } from '../servers/tideline.ts';
import { adminSecret, jwtSecret } from './identity/tokens.ts';

const documents = 3_000;

/** Timers that hold back the turns of work in the background, until `release`. */
function holdingTurns() {
  const { timers: real } = openSystem('silent');
  let held: (() => void)[] | undefined = [];
  const timers: Timers = {
    ...real,
    after: (milliseconds, call) =>
      real.after(milliseconds, () => (milliseconds === 0 && held ? held.push(call) : call())),
  };
  const release = () => {
    const calls = held ?? [];
    held = undefined;
    for (const call of calls) call();
  };
  return { timers, release, [Symbol.dispose]: release };
}

it('P91: the admin sees how many documents a new index lacks: in a query, a subscription and the metrics', async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.js');
  const environment = {
    COLLECTIONS,
    DATA_DIR: join(folder.path, 'data'),
    JWT_SECRET: jwtSecret,
    ADMIN_SECRET: adminSecret,
  };
  const define = (index: boolean) =>
    writeFile(
      COLLECTIONS,
      `import { collection, int } from 'tideline';
       export default { cars: collection('Car', { price: int({ index: ${index} }) }) };`,
    );
  await define(false);
  {
    await using before = await openServer(environment);
    const cars = Array.from({ length: documents }, (_, price) => `{ price: ${price} }`);
    await write(before, `upsertMany(collection: "cars", documents: [${cars}]) { __typename }`);
  }
  await define(true);
  const turns = holdingTurns();
  await using server = await openServer(environment, { timers: turns.timers });
  using _turns = turns;
  const metric = async () => {
    const text = await (await fetch(`${server.url}/metrics`, { headers: admin })).text();
    return Number(/^tideline_unindexed_documents\S* (\d+)$/m.exec(text)?.[1]);
  };
  const selection = '{ replica { unindexedCount } }';

  const lacking = await metric();
  expect([lacking > 0, lacking < documents]).toEqual([true, true]);
  expect((await server.ask(selection, {}, admin)).data).toEqual({ replica: { unindexedCount: lacking } });
  expect((await server.ask(selection, {}, await user('ann'))).data).toEqual({ replica: { unindexedCount: null } });
  await using events = watch(server, admin, `subscription ${selection}`);
  expect(await events.next()).toEqual({ replica: { unindexedCount: lacking } });

  turns.release();

  await expect.poll(() => events.next()).toEqual({ replica: { unindexedCount: 0 } });
  expect(await metric()).toBe(0);
});
