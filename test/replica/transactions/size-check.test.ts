import { describe, expect, it } from 'vitest';
import { PayloadTooLargeError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { applyOperations } from '../../../replica/crdt/document.ts';
import { SizeCheck } from '../../../replica/transactions/size-check.ts';

const writer = { origin: 'test', number: 1, time: 1, log: 'log', position: 1, covers: () => true };

function withText(bytes: number) {
  const value = 'x'.repeat(bytes);
  return applyOperations(undefined, [{ kind: 'assign', path: ['a'], value, floors: [], isDefault: false }], writer);
}

const write = (before: number, added: number) => () =>
  new SizeCheck().add('c', 'd', { operations: [], former: withText(before), state: withText(before + added) });

describe('a document that is above a limit already', () => {
  const limit = documentLimits.documentBytes;

  it('takes small writes, and no large ones', () => {
    expect(write(limit + 10, 100)).not.toThrow();
    expect(write(limit + 10, transactionLimits.oversizedGrowthBytes + 1)).toThrow(PayloadTooLargeError);
  });

  it('takes only writes that do not enlarge it, from twice the limit on', () => {
    expect(write(2 * limit, 1)).toThrow(PayloadTooLargeError);
    expect(write(2 * limit + 10, 0)).not.toThrow();
  });

  it('is not made by small writes', () => {
    expect(write(limit - 10, 100)).toThrow(PayloadTooLargeError);
  });
});
