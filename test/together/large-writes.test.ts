/** Large updates in a collection with unique keys. */
import { expect, it, vi } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import { defineCollections } from '../../definitions/language.ts';
import { Edit } from '../../replica/crdt/map.ts';
import { openApi } from '../schema/api.ts';
import { collections } from './site.ts';

it('makes as many copies of a document for many added members as for one', async () => {
  await using api = await openApi(checkDefinitions(defineCollections(collections)));
  await api.run('mutation { upsertTask(task: { _id: "t", team: "red", title: "t" }) { __typename } }');
  using copies = vi.spyOn(Edit.prototype, 'end');
  const copiesFor = async (length: number) => {
    copies.mockClear();
    const labels = JSON.stringify(Array.from({ length }, (_, place) => `${place} of ${length}`));
    await api.run(`mutation { updateTask(id: "t", add: { labels: ${labels} }) { __typename } }`);
    return copies.mock.calls.length;
  };

  expect(await copiesFor(200)).toBe(await copiesFor(1));
});
