import { expect, it, vi } from 'vitest';
import { openSite } from './site.ts';

const loaded = vi.hoisted(() => ({ times: 0 }));

vi.mock('../../../server/plugins/plugins.ts', (original) => {
  loaded.times += 1;
  return original();
});

it('Only a server with plugins loads their code', async () => {
  await using plain = await openSite([false]);
  await using ann = await plain.user('ann');
  const { messages } = ann.overSocket({ query: 'subscription { tasks { nodes { title } } }' });
  await expect.poll(() => messages).toHaveLength(1);
  expect(loaded.times).toBe(0);

  await using _ = await openSite([{}]);
  expect(loaded.times).toBe(1);
});
