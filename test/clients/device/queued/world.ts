/** The clinic in virtual time. */
import { expect } from 'vitest';
import { adminSecret, bearer, jwtSecret } from '../../../server/identity/tokens.ts';
import type { WorldServer } from '../../../world/server.ts';
import type { World } from '../../../world/world.ts';
import { contents } from './clinic.ts';
import collections from './collections.ts';

export async function asAdmin(server: WorldServer, query: string) {
  const { data, errors } = await server.ask(query, {}, bearer(adminSecret));
  expect(errors).toEqual([]);
  return data;
}

export async function openClinicIn(world: World, replicas = 1) {
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const site = await world.openSite({ collections, settings, replicas });
  await asAdmin(site.at(0), contents);
  return site;
}
