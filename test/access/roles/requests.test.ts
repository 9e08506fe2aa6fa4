/** Single requests have the roles that documents give at their version. */
import { beforeEach, describe, expect, it } from 'vitest';

import { openWorld, settled } from '../../world/present.ts';
import {
  admin,
  ask,
  book,
  bookingIds,
  clinicWith,
  employ,
  idsIn,
  openClinic,
  post,
  user,
  whileBehind,
  write,
} from './clinic.ts';

beforeEach(openWorld);

const note = (text: string) => `mutation { updateBooking(id: "anns", set: { note: "${text}" }) { __typename } }`;
const forbidden = [{ extensions: { code: 'FORBIDDEN' } }];

it('a user has the roles of their token and of each of their documents', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['nurse', 'desk']);
  await employ(a, 'ann', ['desk', 'owner', 'guest'], 'second');
  await employ(a, 'bob', ['cook']);

  const roles = ['guest', 'desk', 'nurse', 'owner'];
  expect((await ask(a, await user('ann', 'guest'), '{ viewer { roles } myRoles }')).data).toEqual({
    viewer: { roles },
    myRoles: roles,
  });
  expect((await ask(a, {}, '{ viewer { roles } }')).data).toEqual({ viewer: { roles: [] } });
});

it('A11: a mutation that began before a demotion does not commit after it', async () => {
  const { a, world } = await openClinic();
  await employ(a, 'ann', ['desk']);
  const slow = ask(a, await user('ann'), 'mutation { noteSlowly { note } }');
  await world.pass(1_000);

  await employ(a, 'ann', []);

  expect((await slow).errors).toMatchObject([{ extensions: { code: 'TRANSACTION_CONFLICT' } }]);
  expect((await ask(a, admin, '{ booking(id: "anns") { note } }')).data).toEqual({ booking: { note: null } });
});

it('rules, beforeCommit and the JSON API follow each change, with the same token', async () => {
  const { a } = await openClinic();
  const ann = await user('ann');
  const found = async () =>
    (await (await post(a, ann, { collection: 'bookings' }, '/api/v1/store/find')).json()).documents;
  const fields = async () =>
    (await (await fetch(`${a.url}/api/v1/collections/staff/fields`, { headers: ann })).json()).fields;

  await employ(a, 'ann', ['owner']);
  expect((await ask(a, ann, note('free'))).errors).toEqual([]);
  expect(await fields()).toHaveProperty('userId');
  await ask(a, ann, note('paid'));

  await employ(a, 'ann', ['desk']);
  expect((await ask(a, ann, note('free'))).errors).toMatchObject([{ extensions: { code: 'NOT_OWNER' } }]);
  expect(await found()).toHaveLength(2);

  await write(a, 'updateEmployee(id: "of ann", set: { userId: "bob" }) { __typename }');
  expect((await ask(a, ann, note('late'))).errors).toMatchObject(forbidden);
  expect(await found()).toHaveLength(1);
});

it('a later mutation of a batch has the roles that an earlier one gave or took', async () => {
  const { a } = await openClinic();
  const resign = 'mutation { removeStaff(where: { userId: { eq: "ann" } }) { __typename } }';
  const batch = ['mutation { becomeFirstOwner { __typename } }', note('free'), resign, note('late')].map((query) => ({
    query,
  }));

  const answers = await (await post(a, await user('ann'), batch)).json();

  expect(answers.map(({ errors }: { errors?: unknown }) => errors)).toMatchObject([
    undefined,
    undefined,
    undefined,
    forbidden,
  ]);
});

describe('at a replica that is behind, the roles are those of the causality token', () => {
  it('in a query and a mutation', async () => {
    const { a, b } = await openClinic();
    const ann = await user('ann');
    const sent = (query: string) => (token: string) => ask(b, { ...ann, 'causality-token': token }, query);

    expect(idsIn(await whileBehind(b, () => employ(a, 'ann', ['desk']), sent(bookingIds)))).toEqual(['anns', 'other']);
    expect((await whileBehind(b, () => employ(a, 'ann', []), sent(note('late')))).errors).toMatchObject(forbidden);
  });

  it('that is an argument', async () => {
    const { a, b } = await openClinic();
    const ann = await user('ann');
    await employ(a, 'ann', ['desk']);
    await settled();
    const changes = (token: string) =>
      ask(b, ann, `{ changes(collection: "bookings", after: "${token}") { documents { _id } } }`);

    const { data } = await whileBehind(b, () => employ(a, 'ann', []).then(() => book(a, 'secret')), changes);

    expect(data).toEqual({ changes: { documents: [{ _id: 'anns' }] } });
  });
});

it('the admin views as a user with their roles, and learns the decisions', async () => {
  const { a } = await openClinic();
  await employ(a, 'ann', ['desk']);

  const { data, extensions } = await (
    await post(a, admin, { query: bookingIds, extensions: { viewAs: { sub: 'ann' } } })
  ).json();

  expect(idsIn({ data })).toEqual(['anns', 'other']);
  expect(extensions.access).toMatchObject([{ allowed: true }, { field: 'fee', allowed: false }]);
});

it('a demotion closes a file, also at a URL that was signed before', async () => {
  const { a } = await openClinic();
  const ann = await user('ann');
  const body = new FormData();
  body.set('file', new File(['bones'], 'scan.txt', { type: 'text/plain' }));
  const { id } = await (await fetch(`${a.url}/attachments`, { method: 'POST', headers: admin, body })).json();
  await write(a, `updateBooking(id: "other", set: { scan: "${id}" }) { __typename }`);
  await employ(a, 'ann', ['desk']);
  const { url } = Object((await ask(a, ann, '{ booking(id: "other") { scan { url } } }')).data).booking.scan;
  const statuses = async () =>
    (await Promise.all([fetch(new URL(url, a.url)), fetch(`${a.url}/attachments/${id}`, { headers: ann })])).map(
      ({ status }) => status,
    );
  expect(await statuses()).toEqual([200, 200]);

  await employ(a, 'ann', []);

  expect(await statuses()).toEqual([404, 404]);
});

describe('a spoke', () => {
  const shared = { staff: { read: true }, bookings: { write: true } } as const;

  it('follows the documents of its hub', async () => {
    const { a, site } = await openClinic({ spokes: { branch: shared } });
    await employ(a, 'ann', ['desk']);
    const branch = (await site.openSpoke('north', { kind: 'branch' })).at(0);
    const ann = await user('ann');
    expect(idsIn(await ask(branch, ann, bookingIds))).toEqual(['anns', 'other']);

    await employ(a, 'ann', []);
    await settled();

    expect(idsIn(await ask(branch, ann, bookingIds))).toEqual(['anns']);
  });

  it('whose hub does not share them yet refuses users for the time being, and names the remedy', async () => {
    const { a, site } = await openClinic({ roles: undefined, spokes: { branch: { bookings: { write: true } } } });
    await employ(a, 'ann', ['desk']);
    const collections = clinicWith({ spokes: { branch: shared } });
    const branch = (await site.openSpoke('north', { kind: 'branch', collections })).at(0);
    const ann = await user('ann');

    expect((await ask(branch, ann, note('soon'))).errors).toMatchObject([
      { message: expect.stringContaining('add staff: { read: true } to'), extensions: { code: 'STORE_UNAVAILABLE' } },
    ]);

    await site.deploy({ collections });
    await settled(35_000);
    expect((await ask(branch, ann, note('soon'))).errors).toEqual([]);
  });
});
