import { expect, it } from 'vitest';
import { type IndexDefinition, shapeOfOption } from '../../../../replica/query/indexes/index-shape.ts';
import { searchPath } from '../../../../replica/query/text/search.ts';
import { eventually } from '../../../servers/wait.ts';
import { type OpenReplica, openEmbedded, temporaryFolder } from '../../replicas.ts';
import { pageOf } from '../at-once.ts';
import { idsOf } from '../store.ts';

const indexOf = (version: string): IndexDefinition => ({
  collection: 'things',
  fields: [{ kind: 'words', path: [], paths: [['title']], version }],
});

function searched({ replica }: OpenReplica) {
  const path = searchPath({ fields: [['title']], words: ['fire', 'dragon99'] });
  using view = replica.read();
  const { documents } = pageOf(view, { collection: 'things', filter: { kind: 'gt', path, value: 0 }, order: [] });
  const lengths = ['old', 'new'].map((version) => view.index('things', shapeOfOption(indexOf(version)).path)?.length);
  return { ids: idsOf(documents), lengths };
}

it('another version builds the text index again in the same data folder', async () => {
  await using folder = await temporaryFolder();
  const first = await openEmbedded(folder.path, 'a', [indexOf('old')]);
  const transaction = first.replica.begin();
  transaction.request((writer) => {
    for (let number = 0; number < 992; number += 1)
      writer.upsert('things', `d${number}`, { title: `Fire dragon${number}` }, 'MERGE', () => false);
    return [];
  });
  await first.replica.commit(transaction);
  const before = searched(first);
  await first.close();

  const second = await openEmbedded(folder.path, 'a', [indexOf('new')]);
  const meanwhile = searched(second);
  await eventually('the index is built', () => second.replica.status.unindexedCount === 0);
  const after = searched(second);
  await second.close();

  const ids = ['d99', 'd990', 'd991'];
  expect(before).toEqual({ ids, lengths: [2 * 992, undefined] });
  expect(meanwhile.ids).toEqual(ids);
  expect(after).toEqual({ ids, lengths: [undefined, 2 * 992] });
});
