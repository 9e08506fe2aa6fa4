/** The index of versions. Each record lists its own keys, so the index needs no codec. */
import type { DocumentName } from '../crdt/delta.ts';
import { valueAt } from '../crdt/document.ts';
import type { EventChange } from '../events.ts';
import type { Key } from '../query/filters/key-set.ts';
import { IndexShape } from '../query/indexes/index-shape.ts';
import type { StoredDocument } from '../query/stored-document.ts';

/** The first letters sort as this list does. Names of collections have no control characters. */
export const versionKeys = {
  attachment: (id: string): string => `a${id}`,
  collection: (name: string, kind: EventChange['kind']): string => `c${kind[0]}${name}`,
  document: ({ collection, id }: DocumentName): string => `d${collection}\n${id}`,
  erasure: ({ collection, id }: DocumentName): string => `e${collection}\n${id}`,
  removal: ({ collection, id }: DocumentName): string => `r${collection}\n${id}`,
  sight: ({ collection, id }: DocumentName): string => `s${collection}\n${id}`,
  transaction: (id: string): string => `t${id}`,
  undo: (undone: string): string => `u${undone}`,
  undoIn: ({ collection, id }: DocumentName): string => `v${collection}\n${id}`,
  completion: ({ collection, id }: DocumentName): string => `w${collection}\n${id}`,
  undoOrOutlived: 'x',
};

export const recordPath = ['record'];

class VersionsShape extends IndexShape {
  override keysOf({ state }: StoredDocument): readonly Key[] {
    const record = valueAt(state, recordPath);
    return Array.isArray(record) && Array.isArray(record[3]) ? record[3] : [];
  }
}

export const versionsShape: IndexShape = new VersionsShape([{ kind: 'members', path: recordPath }]);
