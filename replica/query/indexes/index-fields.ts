/** The kinds of field that an index can have, and the keys that a document has in each. */

import { namedAttachments } from '../../crdt/attachments.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { ImpliedField } from '../../crdt/implied.ts';
import { mayHaveConflicts } from '../../crdt/unsettled.ts';
import type { Path } from '../../values/keypath.ts';
import { distinct } from '../../values/sets.ts';
import { isValueObject, sortStrings, type Value } from '../../values/value.ts';
import { fieldReader } from '../filters/fields.ts';
import { compileFilter, type Filter } from '../filters/filter.ts';
import type { Key } from '../filters/key-set.ts';
import { mergeTestAt } from '../filters/merge-paths.ts';
import { pathsOfFilter } from '../filters/selection.ts';
import { impliedAt } from '../implied-values.ts';
import type { StoredDocument } from '../stored-document.ts';
import { type WordsField, wordKeys } from '../text/word-keys.ts';

/** A `value` gives each document one key. The other kinds give it any number. */
export type IndexField =
  /** The value at a keypath, the members of the list there, or the keys of the map. */
  | {
      readonly kind: 'value' | 'members' | 'keys';
      readonly path: Path;
      /**
       * For collated texts: the version of the runtime's sorting tables. Another version may sort differently, and gets
       * its own index.
       */
      readonly collator?: string;
    }
  /** The attachments at all keypaths. */
  | { readonly kind: 'attachments'; readonly path: readonly [] }
  /** The key true, for the few documents that have it at a keypath of conflicts. The others have no entry. */
  | { readonly kind: 'conflicts'; readonly path: Path }
  /** The key true, for the few documents that fail a filter. `path` only names the index. */
  | { readonly kind: 'incomplete'; readonly path: Path; readonly filter: Filter }
  | WordsField;

export interface KeyReader {
  /** Distinct and ascending. */
  keysOf(document: StoredDocument): readonly Key[];
  /** False if two states of a document have the same keys. It is cheap, as each write asks it for each index. */
  mayDiffer(before: DocumentState, after: DocumentState): boolean;
}

export function keyReader(field: IndexField): KeyReader {
  if (field.kind === 'words') return wordsReader(field);
  if (field.kind === 'incomplete') return failureReader(field.filter);
  const { kind, path } = field;
  if (kind === 'attachments') return attachments;
  const read = fieldReader(path);
  if (kind === 'conflicts') return { keysOf: (document) => (read(document) ? onlyTrue : none), mayDiffer: mayMerge };
  const keysIn = keysByKind[kind];
  return { keysOf: (document) => keysIn(read(document)), mayDiffer: mayDifferAt(path) };
}

/** The implied values on which the keys of a field depend. */
export function impliedIn(field: IndexField, implied: readonly ImpliedField[]): readonly ImpliedField[] {
  if (mergeTestAt(field.path) !== undefined) return implied;
  return impliedAt(
    implied,
    pathsOf(field).map(([key]) => key),
  );
}

function pathsOf(field: IndexField): readonly Path[] {
  if (field.kind === 'words') return field.tenant ? [...field.paths, field.tenant] : field.paths;
  return field.kind === 'incomplete' ? pathsOfFilter(field.filter) : [field.path];
}

function wordsReader(field: WordsField): KeyReader {
  const { paths, tenant } = field;
  const readTenant = tenant && fieldReader(tenant);
  const tests = pathsOf(field).map(mayDifferAt);
  return {
    keysOf: (document) => wordKeys(document.state, paths, readTenant?.(document)),
    mayDiffer: (before, after) => tests.some((mayDiffer) => mayDiffer(before, after)),
  };
}

function failureReader(filter: Filter): KeyReader {
  const [holds, tests] = [compileFilter(filter), pathsOfFilter(filter).map(mayDifferAt)];
  return {
    keysOf: (document) => (holds(document) ? none : onlyTrue),
    mayDiffer: (before, after) => tests.some((mayDiffer) => mayDiffer(before, after)),
  };
}

/** A write leaves the fields that it does not touch the same objects. */
export function mayDifferAt(path: Path): KeyReader['mayDiffer'] {
  const [field] = path;
  if (field === undefined || mergeTestAt(path) !== undefined) return () => true;
  return (before, after) => before.root.map?.slot(field) !== after.root.map?.slot(field);
}

const none: readonly Key[] = [];
const onlyTrue: readonly Key[] = [true];

const mayMerge: KeyReader['mayDiffer'] = (before, after) =>
  mayHaveConflicts(before, after) || mayHaveConflicts(after, before);

const keysByKind: Readonly<Record<'value' | 'members' | 'keys', (found: Value | undefined) => readonly Key[]>> = {
  value: (found) => [found],
  // `contains` also matches substrings of a text. A text gets the missing key, which makes a plan test the document.
  members: (found) => (Array.isArray(found) ? distinct(found) : typeof found === 'string' ? [undefined] : none),
  keys: (found) => (isValueObject(found) ? sortStrings(Object.keys(found)) : none),
};

const attachments: KeyReader = {
  keysOf: ({ state }) => distinct(namedAttachments(state)),
  mayDiffer: (before, after) => namedAttachments(before, after).length + namedAttachments(after, before).length > 0,
};
