/** The adapters with a server that runs only trusted documents. */
import { Kind, parse, print } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { collectionDocuments } from '../../../clients/connection/collection-documents.ts';
import { probes } from '../../../clients/connection/documents.ts';
import { adapterCollectionDocuments, adapterProbes } from '../../../server/operation/adapter-documents.ts';
import { bearer } from '../../server/identity/tokens.ts';
import { answerOf, type TestServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { adapters } from './apps.ts';
import { addMember, closedSite, notesOf, upsert } from './members.ts';
import { closeWorld, openWorld } from './world.ts';

const trustedOnly = { ...closedSite, TRUSTED_DOCUMENTS_ONLY: 'true' };
let world: World;
let withNotes: TestServer;
let withoutNotes: TestServer;
beforeAll(async () => {
  world = await openWorld();
  withNotes = await world.openServer({ ...trustedOnly, TRUSTED_COLLECTIONS: 'notes' });
  withoutNotes = await world.openServer({ ...trustedOnly, TRUSTED_COLLECTIONS: 'comments' });
});
afterAll(closeWorld);

it('the server knows each document that the adapters send', () => {
  expect([...adapterProbes]).toEqual(expect.arrayContaining(Object.values(probes)));
  expect([...adapterCollectionDocuments]).toEqual(expect.arrayContaining(Object.values(collectionDocuments)));
});

it('a document for a collection reaches no other one', () => {
  for (const text of adapterCollectionDocuments) {
    const roots = parse(text).definitions.flatMap((definition) =>
      definition.kind === Kind.OPERATION_DEFINITION ? definition.selectionSet.selections : [],
    );
    expect(roots.map(print)).toEqual([expect.stringMatching(/^\w+\(\s*collection: \$collection\b/)]);
  }
});

it('opens the named collections to the adapters, and nothing else', async () => {
  const { name, token } = await addMember(withNotes, 'ada');
  const post = async (path: string, body: object) => {
    const headers = { 'content-type': 'application/json', ...bearer(token) };
    const response = await fetch(`${withNotes.url}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    return (await answerOf(response)).errors.map(({ extensions }) => extensions.code).join() || 'allowed';
  };
  const rows = [{ newDocumentState: { _id: name, project: name } }];
  const read = (collection: unknown) => ({ query: collectionDocuments.changes, variables: { collection } });

  expect(await post('/graphql', read('notes'))).toBe('allowed');
  expect(await post('/graphql', { query: probes.viewer })).toBe('allowed');
  expect(await post('/api/v1/replication/notes/push', { rows })).toBe('allowed');
  const refused = [
    await post('/graphql', read('projects')),
    await post('/graphql', read(['notes'])),
    await post('/graphql', { ...read('notes'), query: `${collectionDocuments.changes} query Other { __typename }` }),
    await post('/graphql', { query: '{ notes { totalCount } }', variables: { collection: 'notes' } }),
    await post('/api/v1/replication/projects/push', { rows }),
    await post('/api/v1/replication/projects/pull', {}),
    await post('/api/v1/store/find', { collection: 'notes' }),
  ];
  expect(refused).toEqual(refused.map(() => 'UNTRUSTED_DOCUMENT'));
});

describe.each(adapters)('%s', (_, open) => {
  it('reads, follows and writes a collection that the operator has named', async () => {
    const member = await addMember(withNotes, 'bob');
    const note = (text: string) => ({ _id: `${member.name} ${text}`, project: member.name, text });
    await upsert(withNotes, 'notes', note('a'));
    await using app = await open(withNotes, { token: member.token });
    await world.settled();
    expect(await app.shown()).toMatchObject([note('a')]);

    await upsert(withNotes, 'notes', note('b'));
    await app.insert(note('c'));
    await app.insert(note('far too long a text'));

    await world.settled();
    expect(await app.shown()).toMatchObject([note('a'), note('b'), note('c')]);
    expect(await notesOf(withNotes, member)).toMatchObject([note('a'), note('b'), note('c')]);
    expect(app.reports().map(({ code }) => code)).toEqual(['BAD_USER_INPUT']);
  });

  it('names the setting for any other collection', async () => {
    const { token } = await addMember(withoutNotes, 'cy');
    await using app = await open(withoutNotes, { token });

    const message = expect.stringContaining('"notes", add it to the setting TRUSTED_COLLECTIONS');
    await world.settled();
    expect(app.reports()[0]).toMatchObject({ code: 'UNTRUSTED_DOCUMENT', message });
  });
});
