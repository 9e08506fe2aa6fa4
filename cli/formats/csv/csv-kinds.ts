/**
 * Decides on a column without a definition that may hold text or other values, such as `3,17`, or `5` beside `n/a`.
 * Releases differ on such columns, so an import that runs again and again keeps the kind that it has stored.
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
  /** What release 0.1.0 made of the column. */
  readonly older: Kind;
  /** What release 0.2.0 made of the column. */
  readonly newer: Kind;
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
function flagsFor(columns: readonly OpenKind[], given: Reading, kindOf: (column: OpenKind) => Kind): string {
  const flags = (['values', 'text'] as const).flatMap((kind) => {
    const added = columns.filter((column) => kindOf(column) === kind).map(({ name }) => nameInFlag(name));
    const names = [...(given[kind] ?? []), ...added];
    return names.length === 0 ? [] : `--${kind} ${quoted(names.join())}`;
  });
  return flags.join(' ');
}

/** One question for all columns. An earlier release gets a line only if it read them in a third way. */
export function questionOfKinds(columns: readonly OpenKind[], given: Reading): string {
  const labelsByFlags = new Map<string, readonly string[]>();
  const offer = (label: string, kindOf: (column: OpenKind) => Kind) => {
    const flags = flagsFor(columns, given, kindOf);
    labelsByFlags.set(flags, [label, ...(labelsByFlags.get(flags) ?? [])]);
  };
  offer('for numbers or booleans', () => 'values');
  offer('for text', () => 'text');
  if (given.isUnattended) {
    offer('as in 0.1.0', ({ older }) => older);
    offer('as in 0.2.0', ({ newer }) => newer);
  }
  const examples = columns.map(({ name, cell }) => `${printable(name)} has ${shown(cell)}`);
  return [
    `${examples.join(', ')}: such a column may hold text or not, and no stored value decides. Say which:`,
    ...Array.from(labelsByFlags, ([flags, labels]) => `  ${labels.join(', ')}: ${flags}`),
  ].join('\n');
}
