/** A retired field under a membership rule, with a conflict and a second mask. */
import { expect, it } from 'vitest';
import { z } from 'zod';
import { admin, openClosedSite, user, watch, write } from '../closed-site.ts';

const clinic = (fields: string) => `import * as t from 'tideline';
  const inMyWard = t.signedIn({ ward: { is: { posts: { some: { user: { eq: t.claim('sub') } } } } } });
  export default t.defineCollections({
    wards: t.collection('Ward', { name: t.string() }),
    posts: t.collection('Post', { ward: t.reference('wards', { reverse: 'posts' }), user: t.id() }),
    charts: t.collection('Chart', { ward: t.reference('wards'), title: t.string({ read: inMyWard }), ${fields} }, {
      access: { read: inMyWard },
    }),
  }, { api: { generic: true } });`;

const chart = (fields: string) => `upsertChart(chart: { _id: "c", ${fields} }) { __typename }`;
const sync =
  'subscription ($after: String) { sync(scopes: [{ key: "all", collection: "charts" }], after: $after) { changes token } }';
const syncEvent = z.object({ sync: z.object({ changes: z.unknown(), token: z.string() }) });

it("A40: a member gets no conflict of the field, and the member's device gets its rows again without it", async () => {
  await using site = await openClosedSite();
  const ann = await user('ann');
  const one = await site.open('one', clinic('pay: t.string({ read: inMyWard })'));
  const other = await site.open('other', clinic('pay: t.string({ read: inMyWard })'));
  await write(
    one,
    'upsertWard(ward: { _id: "w" }) { __typename } upsertPost(post: { ward: "w", user: "ann" }) { __typename }',
  );
  await write(one, chart('ward: "w", title: "Flu"'));
  await site.apart(() => Promise.all([write(one, chart('pay: "secret 1"')), write(other, chart('pay: "secret 2"'))]));
  await using before = watch(one, ann, sync);
  const synced = syncEvent.parse(await before.next()).sync;
  expect(JSON.stringify(synced.changes)).toContain('secret');

  const next = await site.open('next', clinic(''));
  await using resumed = watch(next, ann, sync, { after: synced.token });
  const events = [await resumed.next()];
  const conflicts = `{
    document(collection: "charts", id: "c") { conflicts { path } }
    documents(collection: "charts", where: { hasConflicts: true }) { totalCount }
  }`;
  const ofAdmin = await next.ask(conflicts, {}, admin);
  const ofMember = await next.ask(conflicts, {}, ann);
  await write(one, chart('title: "Cold", pay: "secret 3"'));
  events.push(await resumed.next());

  expect(ofAdmin.data).toEqual({ document: { conflicts: [{ path: 'pay' }] }, documents: { totalCount: 1 } });
  expect(ofMember.data).toEqual({ document: { conflicts: [] }, documents: { totalCount: 0 } });
  expect(JSON.stringify(events)).toMatch(/Flu.*Cold/);
  expect(JSON.stringify(events)).not.toContain('secret');
});
