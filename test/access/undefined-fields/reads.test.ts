/** Stored values for which a defined collection has no definition. */
import { expect, it } from 'vitest';
import type { Sources } from '../../../definitions/document-types.ts';
import * as t from '../../../definitions/language.ts';
import { admin, endpoint, openReceiver, openSite, user } from '../../server/sinks/site.ts';
import { clientOf } from '../../servers/tideline.ts';
import { watch } from '../closed-site.ts';
import { redeploy } from '../retired/staff.ts';
import { askGeneric, declared, find, siteWithAda, staffWith, stored, undefinedParts, write } from './staff.ts';

const sync = 'subscription { sync(scopes: [{ key: "all", collection: "staff" }]) { changes } }';

it('A40: only the admin reads them, in documents, versions, changes, feeds and on devices', async () => {
  const all = t.feed({ collections: ['staff'], read: t.signedIn, before: true });
  const site = await siteWithAda(staffWith({ sinks: { all } }));
  await write(site, 'upsert', { hash: 'secret 5', job: { pay: 'secret 6' } }, admin);
  async function answersTo(headers: typeof admin): Promise<readonly string[]> {
    await using device = watch(clientOf(site.url), headers, sync);
    const queries = [
      '{ document(collection: "staff", id: "a") { value fieldTypes } }',
      '{ staff { nodes { document { value } } } }',
      '{ history(collection: "staff", id: "a") { nodes { paths before after } } }',
      '{ changes(collection: "staff") { documents { value } } }',
      'mutation { upsert(collection: "staff", document: { _id: "a", name: "Ada" }) { document { value } } }',
    ];
    const answers = [
      await device.next(),
      await (await fetch(`${site.url}/events/all`, { headers })).text(),
      await find(site, headers),
      ...(await Promise.all(queries.map((query) => askGeneric(site, query, headers)))),
    ];
    return answers.map((answer) => JSON.stringify(answer));
  }

  for (const answer of await answersTo(admin)) expect(answer).toMatch(undefinedParts);
  for (const answer of await answersTo(await user('eve'))) {
    expect(answer).toContain('Ada');
    expect(answer).not.toMatch(undefinedParts);
  }
});

it('A40: a user reads all that is declared, also within a JSON field', async () => {
  expect(await find(await siteWithAda(), await user('eve'))).toEqual([declared]);
});

it.each([
  ['api.generic', staffWith({ api: { generic: true } })],
  ['strict: false', staffWith({}, { strict: false })],
])('with %s, users read and write them', async (_, definitions) => {
  const site = await siteWithAda(definitions);
  const eve = await user('eve');

  await write(site, 'upsert', { plan: 'pro' }, eve);

  expect(await find(site, eve)).toEqual([{ ...stored, plan: 'pro' }]);
});

it('A40: filters, orders and groups answer as if no document had them', async () => {
  const site = await siteWithAda();
  await write(site, 'upsert', { ...declared, _id: undefined, hash: 'secret 0' }, admin, 'b');
  const count = (where: string) => `documents(collection: "staff", where: ${where}) { totalCount }`;
  const query = `{
    top: ${count('{ path: "hash", startsWith: "secret" }')}
    nested: ${count('{ path: "job.pay", exists: true }')}
    keyed: ${count('{ path: "offices.rome.pin", exists: false }')}
    map: ${count('{ path: "job", eq: { title: "Cook", grade: 2, shifts: 7 } }')}
    list: ${count('{ path: "phones", contains: { number: "1", pin: "secret 3" } }')}
    sorted: documents(collection: "staff", orderBy: [{ path: "hash" }]) { nodes { _id } }
    aggregate(collection: "staff", groupBy: ["hash", "job.pay"]) { groups { count } }
  }`;

  expect((await askGeneric(site, query, await user('eve'))).data).toEqual({
    top: { totalCount: 0 },
    nested: { totalCount: 0 },
    keyed: { totalCount: 2 },
    map: { totalCount: 2 },
    list: { totalCount: 0 },
    sorted: { nodes: [{ _id: 'a' }, { _id: 'b' }] },
    aggregate: { groups: [{ count: 2 }] },
  });
});

it('A40: a live query and a device hear nothing of a write to them', async () => {
  const site = await siteWithAda();
  const eve = await user('eve');
  await using device = watch(clientOf(site.url), eve, sync);
  await using live = watch(
    clientOf(site.url),
    eve,
    'subscription { employee(id: "a") { employee { name job { title } } } }',
  );
  await Promise.all([device.next(), live.next()]);

  await write(site, 'upsert', { hash: 'secret 5' }, admin);
  await write(site, 'upsert', { name: 'Bo', job: { pay: 'secret 6' } }, admin);

  for (const event of [await device.next(), await live.next()]) {
    expect(JSON.stringify(event)).toContain('Bo');
    expect(JSON.stringify(event)).not.toMatch(undefinedParts);
  }
});

it('A40: a document that a resolver has read as the admin shows a user none', async () => {
  const boss = (_parent: unknown, _: unknown, context: t.ServerContext<Sources>) =>
    context.asAdmin().reader().get('staff', 'a');
  const site = await siteWithAda(
    staffWith({ typeDefs: 'extend type Query { boss: Employee }', serverResolvers: { Query: { boss } } }),
  );
  const query = '{ boss { offices document { value } } }';

  expect((await askGeneric(site, query, await user('eve'))).data).toEqual({
    boss: { offices: declared.offices, document: { value: declared } },
  });
  expect((await askGeneric(site, query, admin)).data.boss.document).toEqual({ value: stored });
});

it('A40: a field leaves with its definition, and returns with it', async () => {
  const withDesk = staffWith({}, {}, { desk: t.int() });
  const eve = await user('eve');
  let site = await openSite(withDesk);
  await write(site, 'upsert', { desk: 7 }, eve);

  site = await redeploy(site, staffWith());
  expect(await find(site, eve)).toEqual([{ _id: 'a' }]);
  site = await redeploy(site, withDesk);
  expect(await find(site, eve)).toEqual([{ _id: 'a', desk: 7 }]);
});

it('A40: a webhook with a role does not get them', async () => {
  const receiver = await openReceiver();
  const mailer = t.webhook({ collections: ['staff'], role: 'mailer', ...endpoint });
  const site = await openSite(staffWith({ sinks: { mailer } }), receiver.variables);

  await write(site, 'upsert', { ...stored, _id: undefined }, admin);

  await expect.poll(() => receiver.requests[0]?.body).toContain('Ada');
  expect(receiver.requests[0]?.body).not.toMatch(undefinedParts);
});

it('A40: they give no user their attachment', async () => {
  const site = await openSite(staffWith());
  const body = new FormData();
  body.set('file', new Blob(['secret']), 'contract.txt');
  const { id } = JSON.parse(
    await (await fetch(`${site.url}/attachments`, { method: 'POST', headers: admin, body })).text(),
  );
  await write(site, 'upsert', { contract: { $attachment: id } }, admin);
  const download = (headers: typeof admin) => fetch(`${site.url}/attachments/${id}`, { method: 'HEAD', headers });

  expect((await download(admin)).status).toBe(200);
  expect((await download(await user('eve'))).status).toBe(404);
});
