/** A field that had a read rule, and has left the definition. */
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { admin, endpoint, openReceiver, openSite, user } from '../../server/sinks/site.ts';
import { clientOf } from '../../servers/tideline.ts';
import { watch } from '../closed-site.ts';
import {
  access,
  employee,
  forBilling,
  readEmployee,
  redeploy,
  seenByUser,
  staffWith,
  upsert,
  withPay,
} from './staff.ts';

async function afterRemoval(options: object = {}) {
  const site = await openSite(staffWith(withPay, options));
  await site.run(upsert('name: "Ada", pay: "secret 2"'));
  await site.run(upsert('name: "Bo", pay: "secret 1"', 'b'));
  return await redeploy(site, staffWith({}, options));
}

it('A40: only the admin reads the field, in documents, versions, changes, feeds and on devices', async () => {
  const site = await afterRemoval({ sinks: { all: t.feed({ collections: ['staff'], read: t.signedIn }) } });
  async function answersTo(headers: typeof admin): Promise<readonly string[]> {
    const sync = 'subscription { sync(scopes: [{ key: "all", collection: "staff" }]) { changes } }';
    await using device = watch(clientOf(site.url), headers, sync);
    const rows = await device.next();
    const find = {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body: '{"collection":"staff"}',
    };
    const answers = [
      await site.run(readEmployee, headers),
      await site.run('{ staff { nodes { document { value } } } }', headers),
      await site.run('{ history(collection: "staff", id: "a") { nodes { paths before after } } }', headers),
      await site.run('{ changes(collection: "staff") { documents { value } } }', headers),
      await (await fetch(`${site.url}/events/all`, { headers })).text(),
      await (await fetch(`${site.url}/api/v1/store/find`, find)).text(),
      rows,
    ];
    return answers.map((answer) => JSON.stringify(answer));
  }

  for (const answer of await answersTo(admin)) expect(answer).toMatch(/pay|secret/);
  for (const answer of [...(await answersTo(await user('eve'))), ...(await answersTo(await user('bill', 'billing')))]) {
    expect(answer).toContain('Ada');
    expect(answer).not.toMatch(/pay|secret/);
  }
});

it('A40: filters, orders and groups answer as if no document had the field', async () => {
  const site = await afterRemoval();
  const query = `{
    found: documents(collection: "staff", where: { path: "pay", eq: "secret 1" }) { totalCount }
    sorted: documents(collection: "staff", orderBy: [{ path: "pay" }]) { nodes { _id } }
    calm: documents(collection: "staff", where: { hasConflicts: false }) { totalCount }
    aggregate(collection: "staff", groupBy: ["pay"]) { groups { count } }
  }`;

  expect(await site.run(query, await user('eve'))).toEqual({
    found: { totalCount: 0 },
    sorted: { nodes: [{ _id: 'a' }, { _id: 'b' }] },
    calm: { totalCount: 2 },
    aggregate: { groups: [{ count: 2 }] },
  });
});

it('A40: users cannot write the field, whatever its value, but can clear the map around it', async () => {
  const before = await openSite(staffWith({ job: t.map({ title: t.string(), ...withPay }) }));
  await before.run(upsert('name: "Ada", job: { pay: "secret" }'));
  const site = await redeploy(before, staffWith({ job: t.map({ title: t.string() }) }));
  const eve = await user('eve');
  const update = (operation: string) =>
    `mutation { update(collection: "staff", id: "a", operations: [{ ${operation} }]) { __typename } }`;

  for (const write of [
    upsert('job: { pay: "secret" }'),
    upsert('job: { pay: "other" }'),
    upsert('job: { pay: "other" }', 'new'),
    update('increment: { path: "job.pay", by: 1 }'),
    update('set: { path: "job", value: { pay: "other" } }'),
  ]) {
    const { errors } = await clientOf(site.url).ask(write, {}, eve);
    expect(errors).toMatchObject([{ message: expect.stringContaining('job.pay'), extensions: { code: 'FORBIDDEN' } }]);
  }
  await site.run(update('remove: { path: "job" }'), eve);
  expect(await site.run(readEmployee)).toEqual(employee({ name: 'Ada' }));
});

const title = t.string();
const job = 'job: { title: "Cook", pay: "secret" }';
const cook = { job: { title: 'Cook' } };

it.each([
  ['a nested field', { job: t.map({ title, ...withPay }) }, { job: t.map({ title }) }, job, cook],
  ['a field whose map is removed', { job: t.map({ title, ...withPay }) }, {}, job, cook],
  ['a field whose map becomes a mapOf', { job: t.map({ title, ...withPay }) }, { job: t.mapOf(title) }, job, cook],
  [
    'a field whose map had the rule',
    { job: t.map({ title, pay: title }, forBilling) },
    { job: t.map({ title }) },
    job,
    cook,
  ],
  ['a mapOf', { job: t.mapOf(title, forBilling) }, {}, job, {}],
  [
    'a dropped former name',
    { wage: t.string({ was: 'pay', ...forBilling }) },
    { wage: t.string(forBilling) },
    'pay: "secret"',
    {},
  ],
])('A40: %s stays hidden', async (_, before, after, stored, shown) => {
  const site = await openSite(staffWith(before));
  await site.run(upsert(stored));

  expect(await seenByUser(await redeploy(site, staffWith(after)))).toEqual(employee(shown));
});

it('A40: the field stays hidden while its collection leaves and returns, until it is defined again', async () => {
  let site = await openSite(staffWith({ ...withPay, desk: t.int() }));
  await site.run(upsert('desk: 7, pay: "secret"'));
  const others = t.defineCollections(
    { notes: t.collection('Note', { title }) },
    { api: { generic: true }, otherCollections: { access } },
  );

  site = await redeploy(site, others);
  expect(await seenByUser(site)).toEqual(employee({ desk: 7 }));
  site = await redeploy(site, staffWith({}));
  expect(await seenByUser(site)).toEqual(employee({ desk: 7 }));
  site = await redeploy(site, staffWith({ pay: t.string() }));
  expect(await seenByUser(site)).toEqual(employee({ desk: 7, pay: 'secret' }));
});

it('A40: a webhook with a role does not get the field', async () => {
  const receiver = await openReceiver();
  const before = await openSite(staffWith(withPay));
  await before.close();
  const mailer = t.webhook({ collections: ['staff'], role: 'mailer', ...endpoint });
  const site = await openSite(staffWith({}, { sinks: { mailer } }), {
    DATA_DIR: before.dataFolder,
    ...receiver.variables,
  });

  await site.run(upsert('name: "Ada", pay: "secret"'));

  await expect.poll(() => receiver.requests[0]?.body).toContain('Ada');
  expect(receiver.requests[0]?.body).not.toMatch(/pay|secret/);
});

it.each([
  ['hides the author whom it named', t.id({ onCreate: t.claim('sub'), ...forBilling }), null],
  ['that named nobody hides no author', t.id(forBilling), 'ann'],
])('A40: a field %s', async (_, by, subject) => {
  const before = await openSite(staffWith({ by }));
  await before.run(upsert('name: "Ada"'), await user('ann'));
  const site = await redeploy(before, staffWith({}));

  const seen = await site.run('{ history(collection: "staff", id: "a") { nodes { subject } } }', await user('eve'));

  expect(seen).toEqual({ history: { nodes: [{ subject }] } });
});

it("A40: a user's undo of a removal brings the field back, still hidden", async () => {
  const site = await afterRemoval();
  const eve = await user('eve');
  await site.run('mutation { removeEmployee(id: "a") { ids } }', eve);
  const [removal] = site.replica.versions.ofDocument({ collection: 'staff', id: 'a' });

  await site.run(`mutation { undo(transaction: "${removal?.transaction}") { __typename } }`, eve);

  expect(await seenByUser(site)).toEqual(employee({ name: 'Ada' }));
  expect(await site.run(readEmployee)).toEqual(employee({ name: 'Ada', pay: 'secret 2' }));
});

it('A40: the field gives no user its attachment', async () => {
  const before = await openSite(staffWith({ contract: t.attachment(forBilling) }));
  const body = new FormData();
  body.set('file', new Blob(['secret']), 'contract.txt');
  const uploaded = await fetch(`${before.url}/attachments`, { method: 'POST', headers: admin, body });
  const { id } = JSON.parse(await uploaded.text());
  await before.run(`mutation { upsertEmployee(employee: { _id: "a", contract: "${id}" }) { __typename } }`);
  const site = await redeploy(before, staffWith({}));
  const download = (headers: typeof admin) => fetch(`${site.url}/attachments/${id}`, { method: 'HEAD', headers });

  expect((await download(admin)).status).toBe(200);
  expect((await download(await user('eve'))).status).toBe(404);
});

it('the records show in no list and no count', async () => {
  const site = await afterRemoval();

  expect(await site.run('{ collections(includeEmpty: true) { name } replica { documentCount } }')).toEqual({
    collections: [{ name: 'staff' }],
    replica: { documentCount: 2 },
  });
});
