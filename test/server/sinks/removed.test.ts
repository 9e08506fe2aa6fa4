import { beforeEach, expect, it } from 'vitest';
import { eventLimits } from '../../../common/limits/sinks.ts';
import { defineCollections, sink } from '../../../definitions/language.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, settled } from '../../world/present.ts';
import { SkippingClock } from '../jobs/clock.ts';
import { sources } from './site.ts';
import { openSite } from './world-site.ts';

beforeEach(openWorld);

const failing = sink({
  collections: ['notes'],
  deadLetterAfter: 1,
  handle: () => Promise.reject(new Error('broken')),
});

it('keeps the dead letters and the pause of a removed sink for as long as its events, and no longer', async () => {
  allowLoggedError('an event has become a dead letter');
  const timers = new SkippingClock('2030-01-01T00:00:00Z');
  const site = await openSite(defineCollections(sources, { sinks: { gone: failing, kept: failing } }), {}, { timers });
  const restartWith = (sinks: Readonly<Record<string, typeof failing>>) =>
    site.server.restart({ collections: defineCollections(sources, { sinks }) });
  const statuses = async () => (await site.steer('', 'GET')).sinks;
  const [asBefore, asNew] = [
    { state: 'paused', deadLetters: 1, resending: 1 },
    { state: 'ok', deadLetters: 0, resending: 0 },
  ];
  await site.write('a');
  await settled();
  expect(await statuses()).toMatchObject([{ deadLetters: 1 }, { deadLetters: 1 }]);
  for (const command of ['pause', 'resend'])
    for (const name of ['gone', 'kept']) await site.steer(`/${name}/${command}`);

  await restartWith({ kept: failing });
  await restartWith({ gone: failing, kept: failing });
  expect(await statuses()).toMatchObject([asBefore, asBefore]);

  await restartWith({ kept: failing });
  for (let round = 0; round < 8; round += 1) {
    timers.skip(eventLimits.undeclaredMilliseconds / 2);
    await settled();
  }
  await restartWith({ gone: failing, kept: failing });
  expect(await statuses()).toMatchObject([asNew, asBefore]);
});
