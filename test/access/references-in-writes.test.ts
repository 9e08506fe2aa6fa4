/** Rules that follow references, while a request writes to the documents behind them. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, defineCollections, reference, signedIn, string } from '../../definitions/language.ts';
import { type Api, openApi } from '../schema/api.ts';
import { operator, person } from './rights.ts';

const inOwnFolder = signedIn({ parent: { is: { owner: { eq: claim('sub') } } } });
const access = { read: signedIn, create: inOwnFolder, update: inOwnFolder, remove: inOwnFolder };
const definitions = checkDefinitions(
  defineCollections({
    folders: collection('Folder', { name: string(), owner: string(), parent: reference('folders') }, { access }),
    files: collection('Paper', { name: string(), parent: reference('folders') }, { access }),
  }),
);

let api: Api;
beforeEach(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await api.as(operator).run(upsertMany('folders'), { documents: [{ _id: 'root', owner: 'ann', parent: 'root' }] });
});
afterEach(() => api[Symbol.asyncDispose]());

const upsertMany = (name: string) =>
  `mutation ($documents: [JSON!]!) { upsertMany(collection: "${name}", documents: $documents) { __typename } }`;
const ann = () => api.as(person('ann'));

describe('the rule for a document before an update', () => {
  it.each([
    'updateFolder(id: "root", set: { owner: "bob" })',
    'updateFolders(where: { _id: { eq: "root" } }, set: { owner: "bob" })',
    'upsertFolder(folder: { _id: "root", owner: "bob" })',
  ])('follows references as they were before it: %s', async (field) => {
    expect(await api.as(person('bob')).refused(`mutation { ${field} { __typename } }`)).toMatchObject({
      code: 'FORBIDDEN',
    });
    expect(await ann().run('{ folder(id: "root") { owner } }')).toEqual({ folder: { owner: 'ann' } });
  });

  it('leaves the rule for the document afterwards to references as they are then', async () => {
    const set = (fields: string) => `mutation { updateFolder(id: "root", set: { ${fields} }) { folder { name } } }`;
    expect(await ann().refused(set('owner: "bob"'))).toMatchObject({ code: 'FORBIDDEN' });
    expect(await ann().run(set('name: "home"'))).toEqual({ updateFolder: { folder: { name: 'home' } } });
  });
});

describe('a request that writes to many documents', () => {
  it.each(['files', 'folders'])('judges each without a search behind its reference: %s', async (name) => {
    const documents = Array.from({ length: 100 }, (_, n) => ({ _id: `d${n}`, parent: 'root' }));
    const where = `collection: "${name}", where: { path: "_id", in: ${JSON.stringify(documents.map(({ _id }) => _id))} }`;
    const scans = async (query: string, variables = {}) => {
      const before = api.replica.counters.queriesByScan;
      await ann().run(query, variables);
      return api.replica.counters.queriesByScan - before;
    };
    expect([
      await scans(upsertMany(name), { documents }),
      await scans(
        `mutation { updateMany(${where}, operations: [{ set: { path: "name", value: "x" } }]) { __typename } }`,
      ),
      await scans(`mutation { removeMany(${where}) { __typename } }`),
    ]).toEqual([0, 0, 0]);
  });

  it('gains a right by an earlier write', async () => {
    const documents = [
      { _id: 'a', owner: 'ann', parent: 'root' },
      { _id: 'b', parent: 'a' },
    ];
    await ann().run(upsertMany('folders'), { documents });
    expect(await ann().run('{ folders { totalCount } }')).toEqual({ folders: { totalCount: 3 } });
  });

  it.each([
    'removeFolders(where: { _id: { in: ["a", "b"] } })',
    'updateFolders(where: { _id: { in: ["a", "b"] } }, set: { owner: "bob" })',
  ])('loses a right by an earlier write: %s', async (field) => {
    const documents = [
      { _id: 'a', owner: 'ann', parent: 'root' },
      { _id: 'b', parent: 'a' },
    ];
    await api.as(operator).run(upsertMany('folders'), { documents });
    expect(await ann().refused(`mutation { ${field} { __typename } }`)).toMatchObject({ code: 'FORBIDDEN' });
  });
});
