/** Text search as the members of workspaces use it: on two replicas, with default settings, across a merge. */
import { expect, it } from 'vitest';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { admin, openClosedSite, user, watch, write } from './closed-site.ts';

const definitions = `
  import { claim, collection, defineCollections, reference, signedIn, string } from 'tideline';
  const member = { memberships: { some: { user: { eq: claim('sub') } } } };
  const inMyWorkspace = signedIn({ workspace: { is: member } });
  export default defineCollections({
    workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection('Membership',
      { workspace: reference('workspaces', { reverse: 'memberships' }), user: string({ index: true }) },
      { access: { read: inMyWorkspace } }),
    issues: collection('Issue',
      { workspace: reference('workspaces'), title: string(), description: string() },
      { search: ['title', 'description'], access: { read: inMyWorkspace, update: inMyWorkspace } }),
  });`;

async function post(server: EmbeddedServer, path: string, who: object, body: object): Promise<unknown> {
  const headers = { ...who, 'content-type': 'application/json' };
  return (await fetch(new URL(path, server.url), { method: 'POST', headers, body: JSON.stringify(body) })).json();
}

const nodes = (...ids: readonly string[]) => ({ issues: { nodes: ids.map((_id) => ({ _id })) } });

it('a member finds the merged texts of her workspaces, by query, subscription and without GraphQL', async () => {
  await using site = await openClosedSite();
  const [a, b] = [await site.open('a', definitions), await site.open('b', definitions)];
  const ann = await user('ann');
  await write(
    a,
    `upsertWorkspaces(documents: [{ _id: "ours" }, { _id: "theirs" }]) { __typename }
    upsertMembership(membership: { workspace: "ours", user: "ann" }) { __typename }
    upsertIssues(documents: [
      { _id: "1", workspace: "ours", title: "Water" }
      { _id: "2", workspace: "ours", description: "Fire dragons" }
      { _id: "3", workspace: "theirs", title: "Fire drag" }
    ]) { __typename }`,
  );
  const search = 'issues(search: "fire drag", first: 5) { nodes { _id } }';
  await using live = watch(a, ann, `subscription { ${search} }`);
  expect(await live.next()).toEqual(nodes('2'));

  await site.apart(async () => {
    await write(a, 'updateIssue(id: "1", set: { title: "Fire" }) { __typename }', ann);
    await write(b, 'updateIssue(id: "1", set: { description: "A dragon" }) { __typename }', ann);
  });

  expect(await live.next()).toEqual(nodes('1', '2'));
  expect((await b.ask(`{ ${search} }`, {}, ann)).data).toEqual(nodes('1', '2'));
  expect((await b.ask('{ issues(search: "fire drag", offset: 1) { nodes { _id } } }', {}, ann)).data).toEqual(
    nodes('2'),
  );
  const where = { path: 'title', eq: 'FIRE', mode: 'INSENSITIVE' };
  expect(await post(b, '/api/v1/store/find', ann, { collection: 'issues', search: 'drag', where })).toMatchObject({
    documents: [{ _id: '1' }],
  });
  expect(await post(b, '/graphql', admin, { query: `{ ${search} }`, extensions: { explain: true } })).toMatchObject({
    data: nodes('3', '1', '2'),
    extensions: { explain: [{ index: 'search', documentsRead: 3, suggestedIndex: null }] },
  });

  await write(b, 'upsertMembership(membership: { workspace: "theirs", user: "ann" }) { __typename }');
  expect(await live.next()).toEqual(nodes('3', '1', '2'));
});
