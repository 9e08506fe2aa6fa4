/** Checks `extensions.device.numbers`. Whether the user holds these numbers shows only in the transaction. */
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { reserveLimits } from '../../common/limits/unique-values.ts';
import type { NumberedRow, ReservedNumbers } from '../../resolvers/constraints/reserved-numbers.ts';
import { greatestNumber } from '../../resolvers/constraints/sequences.ts';
import { checkHolder } from '../../resolvers/reserve-numbers.ts';

const isNumber = (number: unknown): boolean =>
  Number.isInteger(number) && Number(number) > 0 && Number(number) <= greatestNumber;

const isRow = (row: unknown): row is NumberedRow =>
  isRecord(row) && typeof row.sequence === 'string' && typeof row.id === 'string' && isNumber(row.number);

const areDistinct = (rows: readonly NumberedRow[]): boolean =>
  new Set(rows.map(({ sequence, number }) => `${sequence} ${number}`)).size === rows.length;

/** @throws {BadUserInputError} */
export function checkedNumbers(numbers: unknown): ReservedNumbers {
  const { holder, rows }: Readonly<Record<string, unknown>> = Object(numbers);
  const most = reserveLimits.operationNumbers;
  const isList = Array.isArray(rows) && rows.length <= most;
  if (!isList || !rows.every(isRow) || !areDistinct(rows))
    throw new BadUserInputError(
      'extensions.device.numbers.rows',
      `must be a list of at most ${most} objects, each with a sequence, an id and a number of its own`,
    );
  return { holder: checkHolder(holder, 'extensions.device.numbers.holder'), rows };
}
