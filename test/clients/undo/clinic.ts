/** A clinic whose members edit charts on their devices, make mistakes, and undo them. */
import { expect, onTestFinished } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';

export const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
export const mine = { user: { eq: t.claim('sub') } };
export const member = t.signedIn({ ward: { is: { seats: { some: mine } } } });

export const chartFields = {
  ward: t.reference('wards'),
  title: t.string(),
  note: t.string(),
  tags: t.setOf(t.string()),
  visits: t.counter(),
  place: t.map({ room: t.string(), bed: t.string() }),
  follows: t.reference('charts', { onRemove: 'clear' }),
  billed: t.boolean({ read: t.role('billing') }),
  updatedAt: t.dateTime({ onWrite: t.now }),
};

export const collections = {
  wards: t.collection('Ward', { name: t.string() }, { access: { read: t.signedIn } }),
  seats: t.collection(
    'Seat',
    { ward: t.reference('wards', { reverse: 'seats' }), user: t.string() },
    { access: { read: t.signedIn(mine) } },
  ),
  charts: t.collection('Chart', chartFields, { access: all(member) }),
};

export const options = {
  history: { days: 30 },
  spokes: { branch: { wards: { read: true }, seats: { read: true }, charts: { write: true } } },
} as const;

export const edit = (changes: string, id = 'c') => `updateChart(id: "${id}", ${changes}) { __typename }`;
export const create = (id: string) =>
  `upsertChart(chart: { _id: "${id}", ward: "w", title: "first", tags: ["a", "b"], place: { room: "1", bed: "1" } }) { __typename }`;
export const undoOf = (transaction: string, more = '') =>
  `undo(transaction: "${transaction}" ${more}) { restored skipped { id path reason } }`;

export async function personAt(server: WorldServer, name: string) {
  const token = name === 'admin' ? adminSecret : await tokenOf({ sub: name });
  const headers = { 'content-type': 'application/json', ...bearer(token) };
  async function post(query: string) {
    const response = await fetch(`${server.url}/graphql`, { method: 'POST', headers, body: JSON.stringify({ query }) });
    if (query.startsWith('mutation')) await World.present.settled(1_000);
    return JSON.parse(await response.text());
  }
  return {
    post,
    /** @returns its transaction */
    async did(fields: string): Promise<string> {
      const { errors, extensions } = await post(`mutation { ${fields} }`);
      expect(errors).toBeUndefined();
      return extensions.causality.transaction;
    },
    /** @returns the code of its error, or the number restored and each skip in words */
    async undo(transaction: string, more = ''): Promise<string | readonly unknown[]> {
      const { data, errors } = await post(`mutation { ${undoOf(transaction, more)} }`);
      if (errors) return errors[0].extensions.code;
      const skips = data.undo.skipped.map((skip: object) => Object.values(skip).filter(Boolean).join(' '));
      return [data.undo.restored, ...skips];
    },
  };
}

/** Ann and Bob are in the ward `w`, which has the chart `c`. The site ends with the test. */
export async function openClinic(definitions: unknown = t.defineCollections(collections, options), replicas = 1) {
  const world = await World.open();
  onTestFinished(() => world[Symbol.asyncDispose]());
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections: definitions, settings, replicas });
  const server = site.at(0);
  const admin = await personAt(server, 'admin');
  await admin.did(`upsertWards(documents: [{ _id: "w" }, { _id: "other" }]) { __typename }
    upsertSeats(documents: [{ ward: "w", user: "ann" }, { ward: "w", user: "bob" }]) { __typename } ${create('c')}`);
  return {
    world,
    site,
    admin,
    ann: await personAt(server, 'ann'),
    bob: await personAt(server, 'bob'),
    /** Ann's device, which has the charts and is offline. */
    async offline(at = server) {
      const device = await world.openDevice({ name: 'phone', server: at, token: await tokenOf({ sub: 'ann' }) });
      const { client } = device.openTab({ sync: [{ collection: 'charts' }] });
      await client.synced();
      device.goOffline();
      return {
        async did(fields: string) {
          expect((await client.execute(`mutation { ${fields} }`)).errors).toBeUndefined();
          await world.pass(1_000);
        },
        async returns() {
          device.goOnline();
          await client.synced();
          await world.settled();
          expect(client.status.get().refused).toEqual([]);
        },
      };
    },
    /** A document's fields, and in `lost` the values that have lost a conflict. */
    async read(id = 'c', collection = 'charts') {
      const selection = 'value conflicts { retained { value } }';
      const { data } = await admin.post(`{ document(collection: "${collection}", id: "${id}") { ${selection} } }`);
      if (data.document === null) return undefined;
      const { _id, updatedAt, ...fields } = data.document.value;
      const conflicts: { retained: { value: unknown }[] }[] = data.document.conflicts;
      return { ...fields, lost: conflicts.flatMap(({ retained }) => retained.map(({ value }) => value)) };
    },
  };
}
