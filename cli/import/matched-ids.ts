/** `--match`: gives each item the `_id` of the stored document that has the same values in some fields. */
import { commandLimits } from '../../common/limits/commands.ts';
import { foldWhole } from '../../replica/values/case.ts';
import { decimalFrom, decimalKey } from '../../replica/values/decimal.ts';
import { instantFrom } from '../../replica/values/times.ts';
import { digitsOf } from '../client/exact-json.ts';
import { type Field, memberOf } from '../client/fields.ts';
import type { Document, DocumentFile, Item, Reading, StoredValues } from '../client/reading.ts';
import { definedKey } from '../formats/csv/csv-header.ts';
import { ascendingIds } from './new-ids.ts';

/** @throws {Error} `--id` gives the ids already */
export function withMatchedIds(file: DocumentFile, { match, definition, stored }: Reading): DocumentFile {
  if (match === undefined || stored === undefined) return file;
  if (file.idField !== undefined) throw new Error('--id and --match both decide on the _id: choose one');
  const keys = keysOf(match, definition);
  const entries = async function* () {
    for await (const item of file.items) yield { item };
  };
  const items = async function* () {
    for await (const { item } of new Matcher(keys, stored).matched(entries())) yield item;
  };
  return { ...file, items: items(), emptyTexts: file.emptyTexts && new Matcher(keys, stored).matched(file.emptyTexts) };
}

interface Key {
  readonly key: string;
  readonly field: Field | undefined;
  readonly ignoresCase: boolean;
}

function keysOf(names: readonly string[], definition: Field | undefined): readonly Key[] {
  const keys = names.map((name) => definedKey(definition, name));
  // Another spelling of a value that is unique in any case could only be refused.
  const caseless = definition?.uniqueKeys?.filter(
    (one) => one.ignoresCase && one.keys.every((key) => keys.includes(key)),
  );
  return keys.map((key) => {
    const field = memberOf(definition, key);
    const ignoresCase = field?.kind === 'string' && (caseless?.some((one) => one.keys.includes(key)) ?? false);
    return { key, field, ignoresCase };
  });
}

/** Equal for all spellings of a value. Undefined if the document has no single value for the key. */
function textAt(document: Document, { key, field, ignoresCase }: Key): string | undefined {
  const value = Object.hasOwn(document, key) ? document[key] : undefined;
  const text = typeof value === 'object' || value === undefined ? digitsOf(value) : String(value);
  if (text === undefined) return undefined;
  if (field?.kind === 'dateTime') return instantFrom(text) ?? text;
  const decimal = field?.kind === 'decimal' ? decimalFrom(text) : undefined;
  if (decimal !== undefined) return decimalKey(decimal);
  return ignoresCase ? foldWhole(text) : text;
}

/** Without a definition, one file may have given a code as a text, and another as a number. */
function spellingsAt(document: Document, { key, field }: Key): readonly unknown[] {
  const value = document[key];
  const text = digitsOf(value) ?? String(value);
  if (field !== undefined) return [value];
  return Number.isFinite(Number(text)) && String(Number(text)) === text ? [text, Number(text)] : [value, text];
}

class Matcher {
  readonly #keys: readonly Key[];
  readonly #stored: StoredValues;
  readonly #newId = ascendingIds();
  /** Equal items get the same new id, as the server may not have the first of them yet. */
  #newIdsByValues = new Map<string, string>();

  constructor(keys: readonly Key[], stored: StoredValues) {
    this.#keys = keys;
    this.#stored = stored;
  }

  async *matched<Entry extends { readonly item: Item }>(entries: AsyncIterable<Entry>): AsyncGenerator<Entry> {
    const waiting: Entry[] = [];
    for await (const entry of entries) {
      waiting.push(entry);
      if (waiting.length === commandLimits.importDocuments) yield* await this.#withIds(waiting.splice(0));
    }
    yield* await this.#withIds(waiting);
  }

  async #withIds<Entry extends { readonly item: Item }>(entries: readonly Entry[]): Promise<readonly Entry[]> {
    const documents = entries
      .flatMap(({ item: { content } }) => ('document' in content ? [content.document] : []))
      .filter((document) => this.#missingIn(document) === undefined);
    const conditions = this.#keys.map((key) => ({ ...key, values: documents.flatMap((one) => spellingsAt(one, key)) }));
    const found = documents.length === 0 ? [] : await this.#stored.documentsWith(conditions);
    const foundByValues = Map.groupBy(found, (document) => this.#valuesOf(document));
    return entries.map((entry) => {
      const { number, content } = entry.item;
      if (!('document' in content)) return entry;
      const matches = foundByValues.get(this.#valuesOf(content.document)) ?? [];
      return { ...entry, item: { number, content: this.#contentOf(content.document, matches) } };
    });
  }

  #contentOf(document: Document, matches: readonly Document[]): Item['content'] {
    const missing = this.#missingIn(document);
    if (missing !== undefined) return { problem: `${missing.key} is missing, so --match cannot find its document` };
    if (matches.length > 1) {
      const names = this.#keys.map(({ key }) => key).join(' and ');
      return { problem: `${matches.length} stored documents have its ${names}: name more fields with --match` };
    }
    return { document: { ...document, _id: matches[0]?._id ?? this.#idForNew(document) } };
  }

  #idForNew(document: Document): unknown {
    if (document._id !== undefined) return document._id;
    const values = this.#valuesOf(document);
    const id = this.#newIdsByValues.get(values) ?? this.#newId();
    this.#newIdsByValues.set(values, id);
    // The server has the older half by now.
    const { size } = this.#newIdsByValues;
    if (size === commandLimits.importIdsKept) this.#newIdsByValues = new Map([...this.#newIdsByValues].slice(size / 2));
    return id;
  }

  #missingIn(document: Document): Key | undefined {
    return this.#keys.find((key) => !textAt(document, key));
  }

  #valuesOf(document: Document): string {
    return JSON.stringify(this.#keys.map((key) => textAt(document, key)));
  }
}
