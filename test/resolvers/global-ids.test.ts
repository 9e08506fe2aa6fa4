import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { documentLimits } from '../../common/limits/documents.ts';
import { decodeGlobalId, encodeGlobalId } from '../../resolvers/global-ids.ts';

const names = fc.string({ unit: 'binary', minLength: 1 }).filter((name) => !/[\p{Cc}\p{Cs}]/u.test(name));
const ids = fc.string({ unit: 'binary', minLength: 1 }).filter((id) => !/\p{Cs}/u.test(id));
const named = fc.record({ view: fc.constantFrom('document' as const, 'typed' as const), collection: names, id: ids });

describe('global ids', () => {
  it('contain view, collection and id, and are safe in a URL', async () => {
    await fc.assert(
      fc.property(named, (parts) => {
        const id = encodeGlobalId(parts);
        expect(id).toMatch(/^[A-Za-z0-9_-]+$/);
        expect(decodeGlobalId(id)).toEqual(parts);
      }),
    );
  });

  it('can name the longest collections and ids; longer text is not a global id', () => {
    const parts = { view: 'document', collection: '😀'.repeat(documentLimits.collectionCharacters) } as const;
    const longest = { ...parts, id: 'x'.repeat(documentLimits.idBytes) };
    expect(decodeGlobalId(encodeGlobalId(longest))).toEqual(longest);
    expect(decodeGlobalId(encodeGlobalId({ ...parts, id: 'x'.repeat(documentLimits.idBytes + 1) }))).toBeUndefined();
  });

  it('are unique: each document has one in each view, and no other text stands for it', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const decoded = decodeGlobalId(text);
        expect(decoded === undefined || encodeGlobalId(decoded) === text).toBe(true);
      }),
    );
    for (const text of ['', 'x', 'document', `${encodeGlobalId({ view: 'typed', collection: 'a', id: 'b' })}=`]) {
      expect(decodeGlobalId(text)).toBeUndefined();
    }
  });
});
