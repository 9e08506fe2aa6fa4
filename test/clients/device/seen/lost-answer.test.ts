/** A mutation that is never queued tells its caller whether it may have been committed. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld } from '../../../world/present.ts';
import { openWorkshop } from './workshop.ts';

beforeEach(openWorld);

const reword = 'mutation { rewordAtServer(id: "leak", text: "Bob") { __typename } }';

it('may have counted if its answer is lost, although the device was not connected before', async () => {
  const { world, device, bob, texts } = await openWorkshop();
  device.line.freeze('answers');
  await world.pass(60_000);
  expect(bob.status.get().isConnected).toBe(false);

  const { errors } = await bob.execute(reword);

  expect(await texts()).toEqual(['Bob']);
  expect(errors?.[0]?.message).toContain('may have counted');
});

it('has not counted if the device is offline', async () => {
  const { world, device, bob, texts } = await openWorkshop();
  device.goOffline();
  await world.pass(1_000);

  const { errors } = await bob.execute(reword);

  expect(await texts()).toEqual(['first']);
  expect(errors).toMatchObject([{ message: expect.not.stringContaining('may have counted') }]);
});
