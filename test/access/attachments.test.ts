import { expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { AttachmentToken } from '../../replica/values/value.ts';
import { storeOf } from '../replica/query/store.ts';
import { rightsBy } from './rights.ts';

it('a request searches a limited number of invisible documents for an attachment', () => {
  const photo = new AttachmentToken('one');
  const others = Array.from({ length: attachmentLimits.documentsSearchedForAttachments - 1 }, (_, n) => [
    `d${n}`,
    { photo },
  ]);
  const store = storeOf({ ...Object.fromEntries(others), own: { photo, isOpen: true } });
  const read = { kind: 'eq', path: ['isOpen'], value: true } as const;
  const reader = () => new GuardedReader(store, rightsBy('', { things: { read } }), 'ann');

  expect(reader().accessTo('one')).toEqual({ through: { collection: 'things', id: 'own' } });
  store.turn([{ kind: 'remove', id: 'own' }]);
  store.turn([{ kind: 'upsert', id: 'one-more', fields: { photo } }]);
  store.turn([{ kind: 'upsert', id: 'own', fields: { photo, isOpen: true } }]);
  expect(reader().accessTo('one')).toBeUndefined();
  // If the request names the document, the number does not matter.
  expect(reader().accessTo('one', { collection: 'things', id: 'own' })).toEqual({
    through: { collection: 'things', id: 'own' },
  });
});
