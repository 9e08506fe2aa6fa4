import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { namedAttachments } from '../../../../replica/crdt/attachments.ts';
import { applyOperations, documentValue } from '../../../../replica/crdt/document.ts';
import { AttachmentToken, attachmentsIn } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { ids } from '../queries.ts';
import { documentFields, idsOf, Store, storeOf, things, type Write } from '../store.ts';

const writes: fc.Arbitrary<Write> = fc.oneof(
  fc.record({ kind: fc.constant('upsert'), id: fc.constantFrom(...ids), fields: documentFields }),
  fc.record({ kind: fc.constantFrom('remove', 'evict', 'rewrite'), id: fc.constantFrom(...ids) }),
);
const histories = fc.array(fc.array(writes, { minLength: 1, maxLength: 5 }), { maxLength: 6 });

it('has exactly the documents that contain an attachment, after every change', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      const store = new Store();
      for (const written of history) {
        store.turn(written);
        for (const attachment of ['one', 'two']) {
          const shown = things(store).filter(({ state }) =>
            [...attachmentsIn(documentValue(state))].includes(attachment),
          );
          const found = Array.from(store.documentsWith(attachment) ?? [], ({ id }) => id);
          expect(found.sort()).toEqual(idsOf(shown).sort());
        }
      }
    }),
    { numRuns: scaled(300) },
  );
});

it('finds attachments at any depth', () => {
  const [one, two] = [new AttachmentToken('one'), new AttachmentToken('two')];
  const store = storeOf({ d: { a: one, b: { c: { d: [1, [two], { e: one }] } } } });
  const [document] = things(store);
  expect(document && namedAttachments(document.state)).toEqual(['one', 'two', 'one']);
});

it('finds attachments that only a conflict has', () => {
  const written = (origin: string, id: string) => {
    const writer = { origin, number: 1, time: 1_000, log: 'log', position: 1, covers: () => false };
    const value = new AttachmentToken(id);
    return { writer, operations: [{ kind: 'assign', path: ['a'], value, isDefault: false, floors: [] }] as const };
  };
  const [first, second] = [written('a.x', 'one'), written('b.x', 'two')];
  const before = applyOperations(undefined, first.operations, first.writer);
  const after = applyOperations(before, second.operations, second.writer);

  expect(after && [...namedAttachments(after)].sort()).toEqual(['one', 'two']);
});
