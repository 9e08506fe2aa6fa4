/** What the readers of files are told, and what they give. */
import { type Path, parseKeypath } from '../../replica/values/keypath.ts';
import type { Field } from './fields.ts';
import type { Doubt, Notation } from './notation.ts';

export type Document = Readonly<Record<string, unknown>>;

export interface Item {
  /** The line on which it begins, or its place in a list: 1, 2, 3, … */
  readonly number: number;
  /** The document, or the reason why it cannot be sent, with the flag that would settle it. */
  readonly content: { readonly document: Document } | { readonly problem: string; readonly flag?: string | undefined };
}

export const fileFormats = ['json', 'csv', 'dynamodb'] as const;
export const emptyReadings = ['text', 'skip'] as const;
export const mergedReadings = ['first', 'each'] as const;

export interface Renaming {
  readonly from: string;
  readonly to: string;
}

/** What the flags of `tideline import` say about a file. What they leave open is taken from the file. */
export interface FileOptions extends Omit<Notation, 'warn' | 'marksNumbers' | 'firstCurrencies'> {
  readonly format?: (typeof fileFormats)[number] | undefined;
  /** The attributes of DynamoDB items in which Amplify has stored `sub::username`. */
  readonly owners?: readonly string[] | undefined;
  readonly encoding?: string | undefined;
  /** The keys that lead to the documents in JSON. */
  readonly list?: Path | undefined;
  /** The only object of the file is a document, whatever it holds. */
  readonly single?: boolean | undefined;
  readonly separator?: string | undefined;
  /** The line that names the columns. */
  readonly header?: number | undefined;
  /** The names of the columns, for a file that has none. An empty name leaves its column out. */
  readonly columns?: readonly string[] | undefined;
  /** New names for some columns. */
  readonly rename?: readonly Renaming[] | undefined;
  /** Whether a row with too few cells lacks only its last ones. */
  readonly shortRows?: boolean | undefined;
  /** The columns without a definition that hold text, whatever their cells look like. */
  readonly text?: readonly string[] | undefined;
  /** The columns without a definition that hold numbers or booleans, although their cells may be text. */
  readonly values?: readonly string[] | undefined;
  /** The fields to leave out of each document. */
  readonly omit?: readonly string[] | undefined;
  /** Whether a cell `""` writes an empty text, or nothing. */
  readonly empty?: (typeof emptyReadings)[number] | undefined;
  /** The name of a workbook's sheet. */
  readonly sheet?: string | undefined;
  /** Which rows get the value of a workbook's cell that is merged across rows. */
  readonly merged?: (typeof mergedReadings)[number] | undefined;
  /** The fields by which an item finds its stored document. */
  readonly match?: readonly string[] | undefined;
  /** Whether items with the same id are written into one document. Otherwise only the first is written. */
  readonly mergeRepeats?: boolean | undefined;
  /** The number of the last item to give. */
  readonly to?: number | undefined;
  readonly escapes?: 'quotes' | 'backslash' | 'none' | undefined;
}

/** Characters that are hard to type. */
export const characterOf = (text: string): string =>
  /^(?:tab|\\t)$/.test(text) ? '\t' : text === 'newline' ? '\n' : text;

export const listPathOf = (text: string): Path => (text === '.' ? [] : parseKeypath(text, '--list'));

/** @param text such as `E-Mail=email,Who=name` @returns undefined if a name is missing */
export function renamingsOf(text: string): readonly Renaming[] | undefined {
  const renamings = text.split(',').map((pair) => {
    const [, from = '', to = ''] = /^(.*)=(.*)$/s.exec(pair) ?? [];
    return { from: from.trim(), to: to.trim() };
  });
  return renamings.every(({ from, to }) => from !== '' && to !== '') ? renamings : undefined;
}

/** A document has one of these values under this key. */
export interface KeyValues {
  readonly key: string;
  readonly values: readonly unknown[];
  readonly ignoresCase: boolean;
}

/** What the collection of an import holds already. Null and the empty text count as no value. */
export interface StoredValues {
  isEmpty(): Promise<boolean>;
  /** The first values of a field; none if the server refuses to tell. */
  sampleAt(path: Path): Promise<readonly unknown[]>;
  /** One of these documents that has a value in the field; any of them if the server refuses to tell. */
  idWithValueAt(path: Path, ids: readonly string[]): Promise<string | undefined>;
  /** The documents that meet all conditions, with only their `_id` and these keys. @throws {RefusedError} */
  documentsWith(conditions: readonly KeyValues[]): Promise<readonly Document[]>;
}

export interface Reading extends FileOptions, Notation {
  /** The collection's fields, as those of a map. */
  readonly definition: Field | undefined;
  /** The field whose value becomes the `_id`. */
  readonly idField: string | undefined;
  /** The number of the first item to give. */
  readonly from: number;
  readonly stopped: AbortSignal;
  readonly stored?: StoredValues | undefined;
  /** For `tideline import`: nobody sees a preview or a warning before the documents are written. */
  readonly isUnattended?: boolean | undefined;
  /** For `tideline infer`: a column such as `PM2.5` is one key, as it will be with the proposed definition. */
  readonly keepsDottedNames?: boolean | undefined;
}

export interface FileColumn {
  readonly path: Path;
  readonly isJson: boolean;
  /** Whether the user says that the column holds text. */
  readonly holdsText: boolean;
  /** Whether an import without a definition gives the column another path. */
  readonly needsDefinition?: boolean;
}

/** A cell that cannot be read without a flag. */
export interface Question {
  readonly line: number;
  readonly column: { readonly name: string; readonly path: Path };
  readonly doubt: Doubt;
}

export interface DocumentFile {
  /** The unit of the items' numbers. */
  readonly unit: 'line' | 'element';
  /** The key that the documents have for `Reading.idField`. */
  readonly idField: string | undefined;
  readonly items: AsyncIterable<Item>;
  /** Of a table. */
  readonly headings?: readonly FileColumn[];
  /** Reads a table again, to find what an import with this definition would ask about its cells. */
  readonly questionsWith?: (definition: Field) => Promise<readonly Question[]>;
  /** Reads a table again for the rows with cells `""`, if it has ids and such cells, and no flag explains these. */
  readonly emptyTexts?: AsyncIterable<{ readonly item: Item; readonly paths: readonly Path[] }> | undefined;
  /** The kinds and marks by which a table is read, as lines for the user. */
  readonly choices?: readonly string[];
  /** The share of the bytes read so far whose items were given; all, if undefined. A workbook is read at once. */
  readonly shareGiven?: (() => number) | undefined;
}
