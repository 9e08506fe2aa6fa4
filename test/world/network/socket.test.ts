import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { isCollected } from '../../collected.ts';
import { World } from '../world.ts';

async function endWithOpenRequest(): Promise<WeakRef<World>> {
  const world = await World.open();
  const { url } = world.listen(createServer((_, response) => response.flushHeaders()));
  await fetch(url);
  await world[Symbol.asyncDispose]();
  return new WeakRef(world);
}

it('frees a world that has ended during a request', async () => {
  expect(await isCollected(await endWithOpenRequest())).toBe(true);
});
