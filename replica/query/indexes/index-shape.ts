/**
 * The shape of an index: its fields, and the entries that a document has in it.
 *
 * An index has an entry for each key of each document that its readers see, and no others. At most one field gives a
 * document several keys, or none: the members of a list, or the keys of a map.
 *
 * With one field, a key is that field's. With more, it is a tuple: an array with a hole where the document lacks a
 * field. So the order of values (L8) is the order of tuples too: field by field, and missing ones first.
 */
import { invariant } from '../../../common/invariant.ts';
import { memoized } from '../../../common/memoized.ts';
import type { Path } from '../../values/keypath.ts';
import { compareValues, type Value } from '../../values/value.ts';
import { idPath } from '../filters/fields.ts';
import type { Key } from '../filters/key-set.ts';
import type { StoredDocument } from '../stored-document.ts';
import { type IndexField, type KeyReader, keyReader } from './index-fields.ts';
import type { IndexEntry, IndexedPath } from './sorted-index.ts';

/** The fields of an index, and its collection. */
export interface IndexDefinition {
  readonly collection: string;
  readonly fields: readonly IndexField[];
  /** Whether documents may store a counter with a fraction in one of the fields. */
  readonly hasCounts?: boolean;
}

/** How options ask for an index. A keypath stands for one field of the kind `value`. */
export type IndexOption = IndexDefinition | IndexedPath;

/** As the collection of an option: each one of users that no other option names. */
export const otherCollections = '\u0000others';

export interface EntryChanges {
  readonly gone: readonly IndexEntry[];
  readonly come: readonly IndexEntry[];
}

const none: readonly never[] = [];
const unchanged: EntryChanges = { gone: none, come: none };

/** The `text` of the shape with a name. Each query asks for it several times. */
export const textOfName = memoized((path: Path) => JSON.stringify(path));

export class IndexShape {
  readonly fields: readonly IndexField[];
  /** The name under which readers find the index, and the table stores it. */
  readonly path: Path;
  /** The name as a key of maps. */
  readonly text: string;
  /** The place of the field that may have several keys. */
  readonly several: number | undefined;
  readonly hasCounts: boolean;
  readonly #readers: readonly KeyReader[];

  constructor(fields: readonly IndexField[], hasCounts = false) {
    const several = fields.flatMap(({ kind }, place) => (kind === 'value' ? [] : place));
    invariant(fields.length > 0 && several.length <= 1, 'an index has fields, and at most one with several keys');
    this.fields = fields;
    this.hasCounts = hasCounts;
    this.path = nameOf(fields);
    this.text = textOfName(this.path);
    this.several = several[0];
    this.#readers = fields.map(keyReader);
  }

  /** Distinct and ascending. */
  keysOf(document: StoredDocument): readonly Key[] {
    const readers = this.#readers;
    const several = this.several ?? 0;
    const keys = readers[several]?.keysOf(document) ?? none;
    if (readers.length === 1 || keys.length === 0) return keys;
    const parts = readers.map((reader, place) => (place === several ? undefined : reader.keysOf(document)[0]));
    return keys.map((key) => {
      parts[several] = key;
      return tupleOf(parts);
    });
  }

  /** What a key of this index has in one field. */
  keyAt(key: Key, place: number): Key {
    return this.fields.length > 1 && Array.isArray(key) ? key[place] : key;
  }

  /** The id of a document's entries. An index is built in the order of these ids. */
  idOf(document: Pick<StoredDocument, 'collection' | 'id'>): string {
    return document.id;
  }

  /** How the entries of a document change when it does. */
  changes(before: StoredDocument | undefined, after: StoredDocument | undefined): EntryChanges {
    const document = after ?? before;
    if (document === undefined || (before && after && !this.#mayDiffer(before, after))) return unchanged;
    const was = before ? this.keysOf(before) : none;
    const is = after ? this.keysOf(after) : none;
    if (was.length + is.length === 0) return unchanged;
    const id = this.idOf(document);
    return { gone: entriesOf(id, was, is), come: entriesOf(id, is, was) };
  }

  #mayDiffer(before: StoredDocument, after: StoredDocument): boolean {
    for (const reader of this.#readers) if (reader.mayDiffer(before.state, after.state)) return true;
    return false;
  }
}

export const shapeOfPath = (path: Path): IndexShape => new IndexShape([{ kind: 'value', path }]);

export const shapeOfOption = (option: IndexOption): IndexShape =>
  'fields' in option ? new IndexShape(option.fields, option.hasCounts) : shapeOfPath(option.path);

export const idShape = /* @__PURE__ */ shapeOfPath(idPath);

export function tupleOf(keys: readonly Key[]): readonly Value[] {
  const tuple = Array<Value>(keys.length);
  for (let place = 0; place < keys.length; place += 1) {
    const key = keys[place];
    if (key !== undefined) tuple[place] = key;
  }
  return tuple;
}

/** No keypath has the key `__proto__`, so no filter or order can name an index that is not on its own keypath. */
function nameOf(fields: readonly IndexField[]): Path {
  const [first] = fields;
  const isPlain =
    first?.kind === 'attachments' ||
    first?.kind === 'incomplete' ||
    (first?.kind === 'value' && first.collator === undefined);
  if (isPlain && fields.length === 1) return first.path;
  return ['__proto__', ...fields.map((field) => JSON.stringify(Object.entries(field).sort()))];
}

/** The entries of those keys that the others lack. Both are ascending. */
function entriesOf(id: string, keys: readonly Key[], others: readonly Key[]): readonly IndexEntry[] {
  if (keys.length === 0) return none;
  const entries: IndexEntry[] = [];
  let other = 0;
  for (const key of keys) {
    while (other < others.length && compareValues(others[other], key) < 0) other += 1;
    if (other === others.length || compareValues(others[other], key) !== 0) entries.push({ key, id });
  }
  return entries;
}
