/** Two worlds, one reader: sites whose pasts differ only in what a reader may not see give the reader one history. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { historyLimits } from '../../common/limits/history.ts';
import { anyone } from '../../definitions/language.ts';
import { scaled } from '../seed.ts';
import { itemsWithoutRules, readersUnder } from './random-readers.ts';
import { fields, ids, looseIds, writes } from './requests.ts';
import { Worlds } from './worlds.ts';

const definitions = { ...itemsWithoutRules, history: { days: 30, bytes: historyLimits.keptBytes } };
const all = [...ids, ...looseIds];
const anyId = fc.constantFrom(...all);
const earlier = fc.option(fc.record({ writesAgo: fc.integer({ min: 1, max: 8 }), secondsAgo: fc.nat(12) }), {
  nil: undefined,
});
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ do: fc.constant('put'), id: fc.constantFrom(...ids), fields, others: fields }) },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant('put'),
      id: fc.constantFrom(...looseIds),
      fields,
      others: fc.option(fields, { nil: undefined }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('remove'), id: anyId }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('count'), id: anyId, other: fc.nat(3) }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('write'), request: writes, earlier }) },
);
const filters = fc.record(
  { kind: fc.constantFrom('CREATED', 'UPDATED', 'REMOVED'), paths: fc.subarray(['note', 'likes', 'profile', 'text']) },
  { requiredKeys: [] },
);

const query = `query ($id: ID!, $after: String, $kind: VersionKind, $paths: [String!]) {
  history(collection: "items", id: $id, first: 2, after: $after, kind: $kind, paths: $paths) {
    nodes { transaction time writtenAt subject kind paths before after transactionSize isUndone conflicts { path retained { value } } }
    pageInfo { hasNextPage endCursor } } }`;

it('H7: a reader cannot tell apart two histories that differ in what the reader may not see', async () => {
  let versions = 0;
  const steps = fc.array(step, { minLength: 10, maxLength: 25 });
  const property = fc.property(
    readersUnder(anyone),
    fc.subarray(all),
    steps,
    filters,
    async (reader, shared, past, filter) => {
      await using worlds = await Worlds.open(definitions);
      await worlds.begin(reader);
      // A grant opens the past as well, so the worlds may differ only behind grants that the reader never gets.
      for (const id of shared) await worlds.share(id, true);
      // A remnant tells that a document was written, in hidden fields, too.
      const isUneven = past.some((one) => one.do === 'count' && one.other === 0);
      for (const one of past) {
        if (one.do === 'put') await worlds.put(one.id, one.fields, one.others);
        else if (one.do === 'remove') await worlds.remove(one.id);
        else if (one.do === 'count') await worlds.count(one.id, 1, one.other);
        else await worlds.ask(one.request.query, one.request.variables, isUneven ? undefined : one.earlier);
      }

      for (const variables of all.flatMap((id) => [{ id }, { id, ...filter }]))
        for (let after: unknown = null; after !== false;) {
          const { nodes, pageInfo } = Object(await worlds.ask(query, { ...variables, after })).data.history;
          versions += nodes.length;
          after = pageInfo.hasNextPage && pageInfo.endCursor;
        }
    },
  );
  await fc.assert(property, { numRuns: scaled(25) });
  expect(versions).toBeGreaterThan(scaled(50));
});
