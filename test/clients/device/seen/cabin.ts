/** The seats of a plane, shared by a hub and the plane's spoke, and Ann's device, which moves between the two. */
import { expect } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import {
  collection,
  counter,
  defineCollections,
  int,
  role,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { World } from '../../../world/world.ts';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };

const fields = { row: int(), meal: string(), drinks: counter(), remark: string({ read: role('purser') }) };

const collections = defineCollections(
  { seats: collection('Seat', fields, { access }) },
  {
    spokes: { plane: { seats: { write: true } } },
    extend(builder, { transaction }) {
      builder.mutationField('reseat', (t) =>
        t.field({
          type: 'Seat',
          args: { id: t.arg.id({ required: true }) },
          resolve: (_, { id }, context) =>
            transaction(context, ({ update }) => update('seats', id, { set: { row: 6, meal: 'none' } })),
        }),
      );
    },
  },
);

/** The device guesses only one of the two fields that the server writes. */
const optimistic: ClientOptions['optimistic'] = {
  reseat: ({ id }: { id: string }, { update }) => update('seats', id, { set: { row: 6 } }),
};

export type Place = 'hub' | 'spoke';

interface Seat {
  row: number | null;
  meal: string | null;
  conflicts: { path: string; retained: { value: unknown }[] }[];
}

export async function openCabin(from: Place, options: Partial<ClientOptions> = {}) {
  const world = World.present;
  const hub = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const spoke = await hub.openSpoke('plane', { kind: 'plane' });
  const servers = { hub: hub.at(0), spoke: spoke.at(0) };
  const purser = bearer(await tokenOf({ sub: 'bob', roles: ['purser'] }));
  const ask = async <Data>(place: Place, query: string) => {
    const { data, errors } = await servers[place].ask(query, {}, purser);
    expect(errors).toEqual([]);
    return data as Data;
  };
  const bobWrites = async (place: Place, mutation: string) => {
    await ask(place, `mutation { ${mutation} { __typename } }`);
    await world.pass(1_000);
  };
  await bobWrites('hub', 'upsertSeat(seat: { _id: "a", row: 1, meal: "fish", remark: "calm" })');
  await bobWrites('hub', 'updateSeat(id: "a", increment: { drinks: 2 })');

  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: servers[from] });
  const { client } = device.openTab({ optimistic, waitFor: 'device', ...options });
  client.watch('{ seats { nodes { _id row meal drinks } } }', {}, () => {});
  await world.pass(3_000);
  return {
    world,
    spoke,
    servers,
    device,
    client,
    purser,
    bobWrites,
    async annWrites(mutation: string) {
      const { errors } = await client.execute(`mutation { ${mutation} { __typename } }`);
      expect(errors).toBeUndefined();
      await world.pass(1_000);
    },
    /** Brings the device online at a site. @returns the codes of its refused mutations */
    async reach(place: Place) {
      device.line.leadTo(servers[place]);
      device.goOnline();
      await world.pass(15_000);
      expect(client.status.get().unsent).toEqual([]);
      return client.status.get().refused.map(({ error }) => error.code);
    },
    /** Each field's value, followed by the values that it keeps as conflicts. */
    async seatAt(place: Place) {
      const query = '{ seat(id: "a") { row meal conflicts { path retained { value } } } }';
      const { seat } = await ask<{ seat: Seat | null }>(place, query);
      const retained = (field: string) =>
        (seat?.conflicts ?? []).filter(({ path }) => path === field).flatMap((one) => one.retained);
      const valuesOf = (field: 'row' | 'meal') => [seat?.[field], ...retained(field).map(({ value }) => value)];
      return seat && { row: valuesOf('row'), meal: valuesOf('meal') };
    },
  };
}
