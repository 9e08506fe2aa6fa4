/** What the console reads, as others ask for it while the admin has the same subscription open. */
import { expect, it } from 'vitest';
import { claim, collection, counter, defineCollections, signedIn, string } from '../../definitions/language.ts';
import { admin, openSite, user } from '../server/sinks/site.ts';
import { socketTo } from '../server/telemetry/team.ts';

const own = signedIn({ owner: { eq: claim('sub') } });
const fields = { owner: string(), views: counter(), fee: counter({ read: own }), creators: string() };
const definitions = defineCollections(
  {
    notes: collection('Note', fields, { access: { read: signedIn } }),
    keys: collection('AccessRule', { isRemnant: string() }),
  },
  { api: { generic: true } },
);

const forAdmin = [
  'replica { inspection { place } }',
  'replica { accessRules { roles } }',
  'replica { endedSessions { subject } }',
  'replica { collections { definition } }',
  'replica { collections { conflictCount } }',
  'replica(everySecond: true) { id }',
  'documents(collection: "notes") { nodes { isRemnant } }',
  'documents(collection: "notes") { nodes { creators { value } } }',
];

it("A8: a member, and the admin as one, get nothing of the admin's subscriptions", async () => {
  const site = await openSite(definitions);
  await site.run(`mutation {
    upsert(collection: "notes", document: { owner: "bob", views: 1, fee: 2 }) { __typename }
    key: upsert(collection: "keys", document: {}) { __typename }
  }`);
  const [operator, ann] = [socketTo(site, admin), socketTo(site, await user('ann'))];
  const first = (client: typeof ann, selection: string, extensions = {}) =>
    client
      .iterate({ query: `subscription { ${selection} }`, extensions })
      .next()
      .then(
        ({ value }) => value.errors?.[0].extensions.code ?? value.data,
        ([error]) => error.extensions.code,
      );
  const asOthers = async (selection: string) => {
    expect(await first(operator, selection)).toBeTypeOf('object');
    return [await first(ann, selection), await first(operator, selection, { viewAs: { sub: 'ann' } })];
  };

  for (const selection of forAdmin) expect(await asOthers(selection), selection).toEqual(['FORBIDDEN', 'FORBIDDEN']);
  expect(await first(ann, 'transactions(perSecond: 1) { token }')).toBe('FORBIDDEN');
  expect(await asOthers('replica { collections { name } }')).toEqual(
    Array(2).fill({ replica: { collections: [{ name: 'notes' }] } }),
  );
  expect(await asOthers('documents(collection: "notes") { nodes { fieldTypes } }')).toEqual(
    Array(2).fill({ documents: { nodes: [{ fieldTypes: [{ path: 'views', type: 'COUNTER' }] }] } }),
  );
});
