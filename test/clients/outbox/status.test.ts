import { expect, it } from 'vitest';
import { notSignedIn } from '../../../clients/connection/request-error.ts';
import { Status } from '../../../clients/connection/status.ts';
import { noIndexedDb } from '../../../clients/storage/database.ts';

it('a missing sign-in does not hide that the device cannot store', () => {
  const whole = new Status();
  const [ofUser, ofStorage] = [whole.part(), whole.part()];
  const codes = () => whole.get().error?.errors.map(({ extensions }) => extensions?.code);

  ofStorage.set({ error: noIndexedDb() });
  ofUser.set({ error: notSignedIn() });
  expect(codes()).toEqual(['UNAUTHENTICATED', 'STORAGE_FAILED']);

  const shown = whole.get();
  whole.set({});
  expect(whole.get()).toBe(shown);

  ofUser.set({ error: undefined });
  expect(codes()).toEqual(['STORAGE_FAILED']);
});
