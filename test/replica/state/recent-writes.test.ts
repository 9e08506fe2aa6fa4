import { expect, it } from 'vitest';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { RecentWrites } from '../../../replica/state/recent-writes.ts';

it('names the writes of one author in a range, as long as they are among the newest', () => {
  const writes = new RecentWrites();
  for (let number = 1; number <= 6; number += 1)
    writes.add({ origin: 'a.x', number, author: number % 2 === 0 ? 'ada' : undefined });
  expect(writes.by('ada', { after: 0, upTo: 6 })).toEqual(['a.x:2', 'a.x:4', 'a.x:6']);
  expect(writes.by('ada', { after: 2, upTo: 5 })).toEqual(['a.x:4']);
  expect(writes.by(undefined, { after: 4, upTo: 6 })).toEqual(['a.x:5']);

  for (let number = 7; number <= liveLimits.recentWrites + 4; number += 1)
    writes.add({ origin: 'a.x', number, author: 'bob' });
  expect(writes.by('ada', { after: 0, upTo: writes.count })).toEqual(['a.x:6']);
  expect(writes.by('bob', { after: 0, upTo: writes.count })).toHaveLength(liveLimits.recentWrites - 2);
});
