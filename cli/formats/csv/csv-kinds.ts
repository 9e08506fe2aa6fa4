/**
 * Decides on a column without a definition that may hold text or other values, such as `3,17`, or `5` beside `n/a`.
 * An import that runs again and again keeps the kind that it has stored.
 * If no stored value decides, the user does.
 */
import { printable } from '../../../common/printable.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { digitsOf } from '../../client/exact-json.ts';
import { quoted, shown } from '../../client/notation.ts';
import type { Reading, StoredValues } from '../../client/reading.ts';
import { guessed, isNull } from './csv-cells.ts';

/** `values`: numbers or booleans. */
type Kind = 'text' | 'values';

/** A column whose kind the user must name. */
export interface OpenKind {
  readonly name: string;
  /** The cell that allows both kinds. */
  readonly cell: string;
}

/** @returns undefined if the field has both kinds, or neither */
export async function storedKindAt(stored: StoredValues | undefined, path: Path): Promise<Kind | undefined> {
  if (stored === undefined || (await stored.isEmpty())) return undefined;
  const sample = await stored.sampleAt(path);
  const hasTexts = sample.some((value) => typeof value === 'string' && !isNull(value, guessed.number));
  if (hasTexts === sample.some(isNumberOrBoolean)) return undefined;
  return hasTexts ? 'text' : 'values';
}

const isNumberOrBoolean = (value: unknown): boolean =>
  typeof value === 'number' || typeof value === 'boolean' || digitsOf(value) !== undefined;

/** Commas separate the names in a flag, so a name goes without its own. */
export const nameInFlag = (name: string): string => name.replaceAll(',', '');

/** The flags of one answer. They repeat the names that the user gave, as a flag counts only once. */
function flagsFor(columns: readonly OpenKind[], given: Reading, answer: Kind): string {
  const flags = (['values', 'text'] as const).flatMap((kind) => {
    const added = kind === answer ? columns.map(({ name }) => nameInFlag(name)) : [];
    const names = [...(given[kind] ?? []), ...added];
    return names.length === 0 ? [] : `--${kind} ${quoted(names.join())}`;
  });
  return flags.join(' ');
}

/** One question for all columns. */
export function questionOfKinds(columns: readonly OpenKind[], given: Reading): string {
  const examples = columns.map(({ name, cell }) => `${printable(name)} has ${shown(cell)}`);
  return [
    `${examples.join(', ')}: such a column may hold text or not, and no stored value decides. Say which:`,
    `  for numbers or booleans: ${flagsFor(columns, given, 'values')}`,
    `  for text: ${flagsFor(columns, given, 'text')}`,
  ].join('\n');
}
