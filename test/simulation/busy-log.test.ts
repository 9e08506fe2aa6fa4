/** A replica far from Redis, beside a near one that keeps writing: the far one rarely or never finds the log's end. */
import { describe, expect, it } from 'vitest';
import { decodeToken, encodeToken } from '../../replica/names/causality-token.ts';
import { simulate } from './site.ts';

/** @param latency of the far replica, one way */
async function openSite(latency = 50) {
  const site = await simulate({ seed: 4 });
  const { a: far, b: near, pass } = site;
  await near.waitFor(await far.upsert('cars', { _id: 'vw' }));
  far.machine.link.conditions.latency = [latency, latency];
  /** @returns the number of increments */
  const keepWriting = async (pause: number, seconds = 30) => {
    const writes = (seconds * 1_000) / pause;
    for (let count = 0; count < writes; count += 1) {
      await near.increment('cars', 'vw', 1);
      await pass(pause);
    }
    return writes;
  };
  return { ...site, far, near, keepWriting };
}

describe('a distant replica of a busy site', () => {
  it('P10: appends its journal after an outage', async () => {
    const { far, near, keepWriting } = await openSite();
    await far.cutOff();
    await far.increment('cars', 'vw', 5);
    far.mend();

    const writes = await keepWriting(40);

    expect(far.replica.status.problem).toBeUndefined();
    expect(near.read('cars', 'vw')).toEqual({ n: 5 + writes });
  });

  it('refuses a token of another site', async () => {
    const { far, near, pass } = await openSite();
    const token = encodeToken({ ...decodeToken(far.replica.token, 'token'), log: 'f'.repeat(32) });
    let refusal: unknown;

    far.replica.waitFor(token, 60_000).catch((error: unknown) => (refusal = error));
    for (let left = 100; left > 0; left -= 1) await near.increment('cars', 'vw', 1).then(() => pass(40));

    expect(refusal).toMatchObject({ code: 'TOKEN_UNREACHABLE' });
  });

  it.each([
    [40, 50, 30],
    [250, 50, 30],
    [100, 150, 40],
  ])('P47: restores what a rollback lost, with a write every %i ms, %i ms away', async (pause, latency, seconds) => {
    const { far, near, keepWriting, world, settle } = await openSite(latency);
    const saved = world.server.save();
    await near.cutOff();
    await far.increment('cars', 'vw', 5);
    world.rollBack(saved);
    near.mend();

    const writes = await keepWriting(pause, seconds);

    expect(far.replica.status.problem).toBeUndefined();
    expect(near.read('cars', 'vw')).toEqual({ n: 5 + writes });
    await settle();
    expect(far.read('cars', 'vw')).toEqual({ n: 5 + writes });
  });
});
