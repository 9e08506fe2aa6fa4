/** A site with secret collections has a replica that does not define them, as in a deploy or after a rollback. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as language from '../../definitions/language.ts';
import { secretPrefix } from '../../replica/values/collections.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { presentProgram } from '../world/program.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
});
afterAll(() => release[Symbol.asyncDispose]());

const keys = `${secretPrefix}keys`;
const secret = 'a private key';

function definitionsIn(t: typeof language, more = {}) {
  const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn };
  return t.defineCollections(
    { users: t.collection('User', { name: t.string() }), ...more },
    { api: { generic: true }, history: { days: 30 }, otherCollections: { access } },
  );
}

const fields = { value: language.string(), user: language.reference('users', { onRemove: 'removeDependents' }) };
const withSecrets = {
  program: presentProgram,
  collections: definitionsIn(language, { [keys]: language.collection('Key', fields, { api: false, plural: 'keys' }) }),
};

const reads = [
  `{ documents(collection: "${keys}") { nodes { value } } }`,
  `{ history(collection: "${keys}") { nodes { after } } }`,
  `{ changes(collection: "${keys}") { documents { value } } }`,
];

it.each(['released', 'present'])('a %s replica neither shows nor changes them, and keeps them', async (version) => {
  await using world = await World.open();
  const site = await world.openSite({
    ...withSecrets,
    settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret },
    replicas: 2,
  });
  const other = site.at(1);
  await other.restart(
    version === 'released'
      ? { program: release.program, collections: definitionsIn(release.language) }
      : { collections: definitionsIn(language) },
  );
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
  await other.restart(withSecrets);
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

it('no release lets an app name a collection like a secret one', () => {
  const { collection, string } = release.language;

  expect(() => release.program.checkDefinitions({ [keys]: collection('Key', { value: string() }) })).toThrow(keys);
});
