/** Writes that settle a document. Each fails if the document was written after the token with which it was shown. */
import { useState } from 'react';
import { useApi } from '../api/api.tsx';
import { RequestError } from '../api/errors.ts';
import { operation } from '../api/operation.ts';
import { confirm } from '../components/confirm.tsx';
import { notify } from '../components/notify.ts';
import { wayBack } from '../history/status.ts';
import type { Operation } from './unsettled.ts';

interface Shown {
  readonly collection: string;
  readonly id: string;
  readonly token: string;
}

// An upsert of the id alone replaces all creations of a document, or the lack of one, by its own.
const settle = operation<unknown, Shown & { operations: readonly Operation[]; itself: object; isWhole: boolean }>(`
  mutation ConsoleSettle($collection: String!, $id: ID!, $token: CausalToken!, $operations: [UpdateOperation!]!, $itself: JSON!, $isWhole: Boolean!) {
    update(collection: $collection, id: $id, operations: $operations, ifUnchangedSince: $token) { __typename }
    upsert(collection: $collection, document: $itself) @include(if: $isWhole) { __typename }
  }`);

const remove = operation<unknown, Shown>(`
  mutation ConsoleRemoveUnsettled($collection: String!, $id: ID!, $token: CausalToken!) {
    remove(collection: $collection, id: $id, ifUnchangedSince: $token) { ids }
  }`);

const reasons = new Map<unknown, string>([
  ['PRECONDITION_FAILED', 'Somebody has just changed it. Look at it again.'],
  ['STORE_UNAVAILABLE', 'This replica is cut off from Redis, or cannot write now. Try again later.'],
]);

export function useSettling(shown: Shown) {
  const api = useApi();
  const [isBusy, setIsBusy] = useState(false);
  const { id } = shown;

  async function send(write: Promise<unknown>, done: string): Promise<void> {
    setIsBusy(true);
    try {
      await write;
      notify(done);
    } catch (error) {
      notify(`${id} stays as it is`, (error instanceof RequestError && reasons.get(error.code)) || error);
    } finally {
      setIsBusy(false);
    }
  }

  const write = (operations: readonly Operation[], isWhole: boolean) =>
    api.request(settle, { ...shown, operations, itself: { _id: id }, isWhole });

  return {
    isBusy,
    settleField: (path: string, chosen: Operation) => send(write([chosen], false), `Settled ${path} of ${id}`),
    /** Afterwards the document is neither a remnant nor has two creators. */
    accept: (operations: readonly Operation[]) => send(write(operations, true), `Settled ${id}`),
    async remove() {
      const question = { title: `Remove ${id}?`, message: await wayBack(api), action: 'Remove' };
      if (await confirm(question)) await send(api.request(remove, shown), `Removed ${id}`);
    },
  };
}
