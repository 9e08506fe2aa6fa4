/** What a comparison sends. */
import { expect, it } from 'vitest';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { upserting } from '../site.ts';
import { lowered } from './limits.ts';
import { at, many, removing, shops } from './shops.ts';

it('S10: lists only the touched documents of a range, unless it differs in others too', async () => {
  using _ = lowered({ rangeDocuments: 3 });
  const { hub, east, write, settle } = await shops(28);
  await write(hub, ...many(9, { a: 0 }));
  await settle();
  const listed: string[] = [];
  east.line.cut();
  east.line.received = (message) => {
    if (message.kind === 'listing')
      listed.push(...message.ranges.flatMap(({ digests }) => digests.map(({ id }) => id)));
  };

  await write(hub, ...['d1', 'd6'].map((_id) => upserting('stock', { _id, a: 1 })), removing('stock', 'd7'));
  for (const { clock } of east.nodes) clock.jump(siteLimits.comparisonMilliseconds);
  east.line.isUp = true;
  await settle();

  expect([listed, at(east, 'stock')]).toEqual([['d1', 'd6', 'd6', 'd8'], at(hub, 'stock')]);
});
