/** A long text within the limit of words leaves turns of the event loop to other requests. */
import { expect, it, vi } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { textIndex } from '../../replica/query/text/texts.ts';
import { type OpenReplica, openEmbedded, temporaryFolder } from '../../replica/replicas.ts';
import { openApi } from '../../schema/api.ts';
import { eventually } from '../../servers/wait.ts';
import collections from './collections.ts';

const sentences = 3_000;
/** Each name gives another text, so that no test finds the counts of another. */
const longText = (name: string) => `${name} ${'北京欢迎你。'.repeat(sentences)}`;
const openThings = () => openApi(checkDefinitions(collections), { turnMilliseconds: 0 });

/** The most sentences that some work splits in one turn. */
async function longestTurnOf(work: () => Promise<unknown>): Promise<number> {
  using segment = vi.spyOn(Intl.Segmenter.prototype, 'segment');
  let most = 0;
  const look = () => {
    most = Math.max(most, segment.mock.calls.length);
    segment.mockClear();
    next = setImmediate(look);
  };
  let next = setImmediate(look);
  await work().finally(() => clearImmediate(next));
  return Math.max(most, segment.mock.calls.length);
}

it.each([
  'upsertThing(thing: { title: $text }) { __typename }',
  'upsertThings(documents: [{ topics: [$text] }]) { __typename }',
  'updateThing(id: "a", set: { title: $text }) { __typename }',
  'updateThings(where: { _id: { eq: "a" } }, add: { topics: [$text] }) { __typename }',
  'note(title: $text)',
])('%s splits a long text in turns, also for the index and a live search', async (field) => {
  await using api = await openThings();
  await api.run('mutation { upsertThing(thing: { _id: "a" }) { __typename } }');
  await using live = await api.subscribe('subscription { things(search: "欢迎") { totalCount } }');
  await live.next();

  const most = await longestTurnOf(() => api.run(`mutation ($text: String!) { ${field} }`, { text: longText(field) }));

  expect(most).toBeLessThan(sentences / 4);
  expect(await live.next()).toEqual({ things: { totalCount: 1 } });
});

it('a text that no resolver has counted is split in turns, from the log and for a new index', async () => {
  await using folder = await temporaryFolder();
  const indexes = [textIndex(undefined)];
  const write = ({ replica }: OpenReplica, id: string) => {
    const transaction = replica.begin();
    transaction.request((writer) => writer.upsert('things', id, { c: longText(id).repeat(10) }, 'MERGE', () => false));
    return replica.commit(transaction);
  };
  const first = await openEmbedded(folder.path);
  await write(first, 'stored');
  await first.close();

  const most = await longestTurnOf(async () => {
    const second = await openEmbedded(folder.path, 'a', indexes);
    await eventually('the index is built', () => second.replica.status.unindexedCount === 0);
    await write(second, 'logged');
    await second.close();
  });

  expect(most).toBeGreaterThan(0);
  expect(most).toBeLessThan(10 * sentences);
});
