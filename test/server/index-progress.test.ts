/** A server says how far the build of a new index is. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type Line, Turns } from '../../replica/environment/turns.ts';
import { admin, user, watch, write } from '../access/closed-site.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer } from '../servers/tideline.ts';
import { adminSecret, jwtSecret } from './identity/tokens.ts';

const documents = 3_000;

/** Holds back work in the background at its first pause, until it is disposed of. */
class HoldingTurns extends Turns {
  readonly #released = new AbortController();

  override async pause(line: Line): Promise<void> {
    const { signal } = this.#released;
    if (line === 'background' && !signal.aborted) await once(signal, 'abort');
    await super.pause(line);
  }

  [Symbol.dispose](): void {
    this.#released.abort();
  }
}

it('the admin sees how many documents a new index lacks: in a query, a subscription and the metrics', async () => {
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
      `import { collection, defineCollections, int } from 'tideline';
       const cars = collection('Car', { price: int({ index: ${index} }) });
       export default defineCollections({ cars }, { api: { generic: true } });`,
    );
  await define(false);
  {
    await using before = await openServer(environment);
    const cars = Array.from({ length: documents }, (_, price) => `{ price: ${price} }`);
    await write(before, `upsertMany(collection: "cars", documents: [${cars}]) { __typename }`);
  }
  await define(true);
  const turns = new HoldingTurns({ elapsed: () => performance.now(), next: setImmediate, milliseconds: 5 });
  await using server = await openServer(environment, { turns });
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
  const inspected = '{ replica { inspection { indexes { name entries progress } } } }';
  const index = async () => {
    const { indexes } = Object((await server.ask(inspected, {}, admin)).data).replica.inspection;
    return indexes.find(({ name }: { readonly name: string }) => name === "['price']");
  };
  const { entries, progress } = await index();
  expect([entries, progress > 0, progress < 1]).toEqual([null, true, true]);

  turns[Symbol.dispose]();

  await expect.poll(() => events.next()).toEqual({ replica: { unindexedCount: 0 } });
  expect(await metric()).toBe(0);
  expect(await index()).toMatchObject({ entries: documents, progress: 1 });
});
