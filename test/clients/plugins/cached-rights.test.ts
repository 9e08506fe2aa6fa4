/** Which writes of others end a member's entry in the response cache. */
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { expect, it } from 'vitest';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import {
  claim,
  collection,
  defineCollections,
  id,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const me = { eq: claim('sub') };
const member = signedIn({ ward: { is: { posts: { some: { user: me } }, bans: { none: { user: me } } } } });
const sources = {
  wards: collection('Ward', { name: string() }),
  posts: collection('Post', { ward: reference('wards', { reverse: 'posts' }), user: id() }),
  bans: collection('Ban', { ward: reference('wards', { reverse: 'bans' }), user: id() }),
  logs: collection('Log', { text: string() }),
  charts: collection(
    'Chart',
    { ward: reference('wards'), doctor: id(), pay: string({ read: signedIn({ doctor: me }) }) },
    { access: { read: member } },
  ),
};
const seed = `mutation {
  upsertWard(ward: { _id: "w" }) { __typename }
  upsertPosts(documents: [{ _id: "ann", ward: "w", user: "ann" }, { _id: "bob", ward: "w", user: "bob" }]) { __typename }
  upsertChart(chart: { _id: "c", ward: "w", doctor: "ann", pay: "5000" }) { __typename }
}`;
const query = '{ chart(id: "c") { pay } }';
const whole = { pay: '5000' };
const tooMany = (document: string) => document.repeat(liveLimits.cachedResultChanges + 1);

it.each([
  ['her dismissal', 'removePost(id: "ann")', null, false],
  ['her ban', 'upsertBan(ban: { ward: "w", user: "ann" })', null, false],
  ["the loss of a field's right", 'updateChart(id: "c", set: { doctor: "bob" })', { pay: null }, false],
  ['too many writes to check', `upsertPosts(documents: [${tooMany('{ ward: "w" }')}])`, whole, false],
  ["a colleague's dismissal", 'removePost(id: "bob")', whole, true],
  ['a new chart', 'upsertChart(chart: { ward: "w" })', whole, true],
  ['many writes that no rule tests', `upsertLogs(documents: [${tooMany('{ text: "a" }')}])`, whole, true],
])("A member's answer after %s", async (_, write, chart, isHit) => {
  const cache = useResponseCache({
    session: (_request, context) => Reflect.get(context, 'principal').subject,
    // The cache does not see the admin's writes, like those at another replica.
    enabled: (_request, context) => !Reflect.get(context, 'principal').isAdmin,
    includeExtensionMetadata: true,
  });
  await using site = await createTestSite({ collections: defineCollections(sources, { plugins: [cache] }) });
  const ann = site.user('ann');
  await site.admin.execute(seed);
  expect((await ann.execute(query)).data).toEqual({ chart: whole });

  expect((await site.admin.execute(`mutation { ${write} { __typename } }`)).errors).toBeUndefined();

  const { data, extensions } = await ann.execute(query);
  expect(data).toEqual({ chart });
  expect(extensions).toEqual({ causality: expect.anything(), responseCache: isHit ? { hit: true } : undefined });
});
