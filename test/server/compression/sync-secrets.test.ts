import { inflateRawSync } from 'node:zlib';
import { beforeEach, expect, it } from 'vitest';
import { BulkReader } from '../../../clients/connection/bulk-reader.ts';
import { bulkType, frameHeadBytes, signature } from '../../../common/bulk-format.ts';
import { openWorld } from '../../world/present.ts';
import { bearer } from '../identity/tokens.ts';
import { openSite } from './bulk-site.ts';

beforeEach(openWorld);

const cards = { key: 'cards', collection: 'cards' };
const syncOf = (fields: string) => `subscription ($scopes: [SyncScope!]!) { a: sync(scopes: $scopes) { ${fields} } }`;

/** The first result, and its part that has entered the compressor. @param change replaces the changes of the event */
async function firstFrame(query: string, scope: object, change?: object) {
  const onNext = ({ setResult }: { setResult(result: object): void }) =>
    setResult({ data: { a: { changes: [change] } } });
  const plugins = change && [{ onSubscribe: () => ({ onSubscribeResult: () => ({ onNext }) }) }];
  const { server, token, upsert } = await openSite({ plugins });
  await upsert('cards', [
    { _id: 'a', text: 'OPEN', pin: 'SECRET 1', holder: { born: 'SECRET 2' } },
    { _id: 'b', text: 'head.eyJSECRET', pin: 'SECRET 3' },
  ]);
  await upsert('notes', [{ pin: 'OPEN' }]);
  const response = await fetch(`${server.url}/graphql`, {
    method: 'POST',
    headers: { accept: bulkType, 'content-type': 'application/json', ...bearer(token) },
    body: JSON.stringify({ query, variables: { scopes: [scope] } }),
  });
  const stream = response.body?.getReader();
  let body = Buffer.alloc(0);
  const reader = new BulkReader(async () => {
    const chunk = (await stream?.read())?.value;
    if (chunk) body = Buffer.concat([body, chunk]);
    return chunk;
  });
  await reader.begin();
  const json = String(await reader.next());
  let frame = body.subarray(signature.length);
  while (frame.readBigUInt64BE() === 0n) frame = frame.subarray(frameHeadBytes);
  const deflated = frame.subarray(frameHeadBytes, frameHeadBytes + frame.readUInt32BE());
  return {
    json,
    event: JSON.parse(json).data.a,
    compressed: deflated.length > 0 ? String(inflateRawSync(deflated)) : '',
  };
}

it.each(['changes manifest', 'manifest: changes changes: manifest'])(
  'compresses all of { %s } but guarded values and credentials',
  async (fields) => {
    const { json, compressed } = await firstFrame(syncOf(fields), cards);

    expect(json.match(/SECRET/g)).toHaveLength(4);
    expect(compressed).not.toContain('SECRET');
    expect(json.length - compressed.length).toBe('"SECRET 1""SECRET 2""SECRET 3""head.eyJSECRET"'.length - 4);
  },
);

it('compresses a field whose name only another collection guards', async () => {
  const { json, compressed } = await firstFrame(syncOf('changes'), { key: 'cards', collection: 'notes' });

  expect(compressed).toBe(json);
});

it('leaves out the edge and the token of a window in a guarded order', async () => {
  const { event, compressed } = await firstFrame(syncOf('changes token'), {
    ...cards,
    orderBy: [{ pin: 'ASC' }],
    first: 1,
  });

  expect(compressed).toContain('OPEN');
  expect(event.changes[0].edge).toBeTypeOf('string');
  expect(compressed).not.toContain(event.changes[0].edge);
  expect(compressed).not.toContain(event.token);
});

it('leaves out guarded values in patches, conflicts, digests and the records of files', async () => {
  const patch = [
    { op: 'replace', path: '/text', value: 'OPEN' },
    { op: 'replace', path: '/pin', value: 'SECRET' },
    { op: 'remove', path: '/holder/born/SECRET' },
    { op: 'add', path: '/holder', value: { born: 'SECRET' } },
  ];
  const conflicts = [
    { path: 'pin', shown: { value: 'SECRET' } },
    { path: 'holder.born', shown: { value: 'SECRET' } },
    { path: 'holder', retained: [{ value: { born: 'SECRET', name: 'RETAINED' } }] },
  ];
  const change = {
    scope: 'cards',
    dropped: 'SECRET',
    patches: [{ _id: 'a', patch, conflicts, attachments: { SECRET: { size: 1 } } }],
  };

  const { event, compressed } = await firstFrame(syncOf('changes'), cards, change);

  expect(event.changes).toEqual([change]);
  expect(compressed).toMatch(/OPEN.*RETAINED/);
  expect(compressed).not.toContain('SECRET');
});

it.each([syncOf('... { manifest: changes }'), 'subscription { a: cards { nodes { text: pin } } }'])(
  'compresses no secret of %s',
  async (query) => {
    const { json, compressed } = await firstFrame(query, cards);

    expect(json).toContain('SECRET');
    expect(compressed).not.toContain('SECRET');
  },
);
