/** P83. Checks need site format 7, which a replica of the previous release does not read. */
import { beforeEach, expect, it } from 'vitest';
import { baseFormat, checksFormat, firstFormat } from '../../../replica/log/formats.ts';
import { openWorld, settled } from '../../world/present.ts';
import { presentProgram } from '../../world/program.ts';
import { World } from '../../world/world.ts';
import { openHotel, race, read, stayIn, write } from './hotel.ts';

beforeEach(openWorld);

const previous = { ...presentProgram, readableFormats: [firstFormat, baseFormat] as const };

it('checks hold at each replica while an older one runs, and across them from the first check after it has left', async () => {
  const site = await openHotel({ program: previous });
  await site.at(0).restart({ program: presentProgram });

  expect(await race([site.at(0)], stayIn('blue'), 3)).toEqual({ ok: 1, TAKEN: 2 });
  await settled();
  expect(await read(site.at(1), 'stays { totalCount }')).toEqual({ stays: { totalCount: 1 } });
  expect(site.redis.redis.format).toBe(baseFormat);

  await site.at(1).restart({ program: presentProgram });

  expect(await race(site.replicas, stayIn('red'), 3)).toEqual({ ok: 1, TAKEN: 5 });
  expect(site.redis.redis.format).toBe(checksFormat);
  expect(World.present.errors).toEqual([]);
});

it('a replica that is cut off before its site has the format refuses a check', async () => {
  const site = await openHotel({ program: previous, replicas: 1 });
  await site.deploy({ program: presentProgram });
  site.at(0).cutFromRedis();
  await settled();

  expect(await write(site.at(0), stayIn('blue'))).toBe('STORE_UNAVAILABLE');
});
