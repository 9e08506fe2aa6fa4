/** A real Redis decides between an expiry and a prolongation. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { clientOf } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { admin, openSite } from '../sinks/site.ts';
import { SkippingClock } from './clock.ts';
import { at, idsOf, invitation, sourcesWith, write } from './invitations.ts';

describe('a prolongation at another replica', () => {
  /**
   * Resolves once the first replica's removal is on its way; the second does not ask for the lease. A replica's writes
   * are held back from its first change that `holds` names, and only briefly, or it would take that for an outage.
   */
  async function openTwo(holds: (name: string, isRemoval: boolean) => boolean, expiresAtB: boolean) {
    const redis = await startRedis();
    onTestFinished(async () => await redis[Symbol.asyncDispose]());
    const held = new Map<string, () => void>();
    const open = async (name: string) => {
      const proxy = await startProxy(redis);
      onTestFinished(async () => await proxy[Symbol.asyncDispose]());
      const timers = new SkippingClock(at('00:00'));
      const sources = sourcesWith(
        (isRemoval) => {
          if (held.has(name) || !holds(name, isRemoval)) return;
          proxy.freeze();
          held.set(name, () => proxy.heal());
        },
        name === 'a' || expiresAtB,
      );
      const site = await openSite(
        sources,
        { REDIS_URL: `redis://127.0.0.1:${proxy.port}`, REPLICA_ID: name },
        { timers },
      );
      return { ...site, timers };
    };
    const a = await open('a');
    await write(a, 'invitations', [invitation('i', '00:01', 'text: "whole"')]);
    const b = await open('b');
    b.timers.mute();
    b.timers.skip(65_000);
    a.timers.skipTo(at('00:01'));
    await a.timers.until('the removal is on its way', async () => (await idsOf(a)) === 'i' && held.has('a'), 500);
    return { a, b, held };
  }

  const prolong = `mutation { updateInvitation(id: "i", set: { until: "${at('09:00')}" }) { __typename } }`;
  const shown = '{ invitation(id: "i") { until text } }';

  it('keeps the whole document if it reaches the log before the removal', async () => {
    // Without the option, b makes an ordinary write, as it does before the instant.
    const { a, b, held } = await openTwo((name, isRemoval) => name === 'a' && isRemoval, false);

    await b.run(prolong);
    held.get('a')?.();
    await write(a, 'invitations', [invitation('after', '00:00')]);
    await a.timers.until('a later removal is in the log', async () => !(await idsOf(a)).includes('after'), 500);

    expect(await a.run(shown)).toEqual({ invitation: { until: at('09:00'), text: 'whole' } });
  });

  it('fails, and leaves no remnant, if the removal comes first', async () => {
    const { a, b, held } = await openTwo((name, isRemoval) => name === 'b' || isRemoval, true);
    const answer = clientOf(b.url).ask(prolong, {}, admin);
    await eventually('the prolongation is on its way', () => held.has('b'));

    held.get('a')?.();
    await eventually('it is removed', async () => (await idsOf(a)) === '');
    held.get('b')?.();

    expect((await answer).errors).toMatchObject([{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }]);
    expect(await b.run(shown)).toEqual({ invitation: null });
  });
});
