/**
 * Decides on a column without a definition that may hold text or other values, such as `3,17`, or `5` beside `n/a`.
 * Releases differ on such columns, so an import that runs again and again keeps the kind that it has stored.
 */
import type { Path } from '../../../replica/values/keypath.ts';
import { digitsOf } from '../../client/exact-json.ts';
import type { StoredValues } from '../../client/reading.ts';
import { guessed, isNull } from './csv-cells.ts';

/**
 * `values`: numbers or booleans. `unknown`: the field has both these and texts, or neither. `new`: the collection has
 * no documents, so the cells alone decide.
 */
export type StoredKind = 'text' | 'values' | 'unknown' | 'new';

export async function storedKindAt(stored: StoredValues | undefined, path: Path): Promise<StoredKind> {
  if (stored === undefined || (await stored.isEmpty())) return 'new';
  const sample = await stored.sampleAt(path);
  const hasTexts = sample.some((value) => typeof value === 'string' && !isNull(value, guessed.number));
  if (hasTexts === sample.some(isNumberOrBoolean)) return 'unknown';
  return hasTexts ? 'text' : 'values';
}

const isNumberOrBoolean = (value: unknown): boolean =>
  typeof value === 'number' || typeof value === 'boolean' || digitsOf(value) !== undefined;
