/** A site with secret collections has a replica that does not define them, as in a deploy or after a rollback. */
import { expect, it } from 'vitest';
import * as t from '../../definitions/language.ts';
import { secretPrefix } from '../../replica/values/collections.ts';
import { World } from '../world/world.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from './identity/tokens.ts';

const keys = `${secretPrefix}keys`;
const secret = 'a private key';

function definitionsWith(more = {}) {
  const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn };
  return t.defineCollections(
    { users: t.collection('User', { name: t.string() }), ...more },
    { api: { generic: true }, history: { days: 30 }, otherCollections: { access } },
  );
}

const fields = { value: t.string(), user: t.reference('users', { onRemove: 'removeDependents' }) };
const withSecrets = {
  collections: definitionsWith({ [keys]: t.collection('Key', fields, { api: false, plural: 'keys' }) }),
};

const reads = [
  `{ documents(collection: "${keys}") { nodes { value } } }`,
  `{ history(collection: "${keys}") { nodes { after } } }`,
  `{ changes(collection: "${keys}") { documents { value } } }`,
];

it('such a replica neither shows nor changes them, and keeps them', async () => {
  await using world = await World.open();
  const site = await world.openSite({
    ...withSecrets,
    settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret },
    replicas: 2,
  });
  const other = site.at(1);
  await other.restart({ collections: definitionsWith() });
  const asAdmin = bearer(adminSecret);
  const asUser = bearer(await tokenOf({ sub: 'eve' }));
  const written = await site.at(0).ask(
    `mutation {
      ann: upsertUser(user: { _id: "ann", name: "Ann" }) { __typename }
      bob: upsertUser(user: { _id: "bob" }) { __typename }
      upsertMany(collection: "${keys}", documents: [
        { _id: "a", user: "ann", value: "${secret}" }, { _id: "b", user: "bob", value: "${secret}" }
      ]) { __typename }
    }`,
    {},
    asAdmin,
  );
  expect(written.errors).toEqual([]);
  await world.settled();

  for (const query of reads) expect(JSON.stringify(await other.ask(query, {}, asUser))).not.toContain(secret);
  const forged = `mutation { upsert(collection: "${keys}", document: { _id: "c" }) { __typename } }`;
  expect((await other.ask(forged, {}, asUser)).errors).toHaveLength(1);
  await site.at(0).ask('mutation { erase(collection: "users", id: "bob") { state } }', {}, asAdmin);
  await world.pass(60_000);
  // The replica without the definition may have run the erasure, which the next holder of the lease completes.
  await other.restart(withSecrets);
  await world.pass(60_000);
  await world.settled();

  const { data } = await other.ask(
    `{
      documents(collection: "${keys}") { nodes { _id } }
      secrets: history(collection: "${keys}") { nodes { after } }
      users: history(collection: "users", id: "ann") { nodes { after } }
    }`,
    {},
    asAdmin,
  );
  expect(data).toEqual({
    documents: { nodes: [{ _id: 'a' }] },
    secrets: { nodes: [] },
    users: { nodes: [{ after: { _id: 'ann', name: 'Ann' } }] },
  });
  expect(world.errors).toEqual([]);
});
