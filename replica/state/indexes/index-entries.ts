/** What an index has of the documents: an entry for each, or one for each attachment in it. */

import { fieldReader } from '../../query/filters/fields.ts';
import { attachmentEntries, textOfKey } from '../../query/indexes/attachment-index.ts';
import type { DocumentKey } from '../../query/indexes/document-reader.ts';
import type { IndexEntry } from '../../query/indexes/sorted-index.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { Path } from '../../values/keypath.ts';
import { equalValues } from '../../values/value.ts';

export interface EntryChanges {
  readonly gone: readonly IndexEntry[];
  readonly come: readonly IndexEntry[];
}

export interface IndexEntries {
  /** The place of a document in the order in which an index takes them. */
  placeOf(document: DocumentKey): string;
  /** How the entries of a document change when it does. */
  changes(before: StoredDocument | undefined, after: StoredDocument | undefined): EntryChanges;
}

const none: readonly IndexEntry[] = [];
const unchanged: EntryChanges = { gone: none, come: none };

export function entriesAt(path: Path): IndexEntries {
  const read = fieldReader(path);
  return {
    placeOf: ({ id }) => id,
    changes(before, after) {
      const was = before && { key: read(before), id: before.id };
      const is = after && { key: read(after), id: after.id };
      if (was !== undefined && is !== undefined && equalValues(was.key, is.key)) return unchanged;
      return { gone: was ? [was] : none, come: is ? [is] : none };
    },
  };
}

export const entriesOfAttachments: IndexEntries = {
  placeOf: textOfKey,
  changes(before, after) {
    const gone = lacking(before, after);
    const come = lacking(after, before);
    return gone === none && come === none ? unchanged : { gone, come };
  },
};

/** The entries of a document that another one lacks. */
function lacking(document: StoredDocument | undefined, other: StoredDocument | undefined): readonly IndexEntry[] {
  if (document === undefined) return none;
  const changed = attachmentEntries(document, other?.state);
  if (changed.length === 0) return none;
  if (other === undefined) return changed;
  const kept = new Set(attachmentEntries(other).map(({ key }) => key));
  return changed.filter(({ key }) => !kept.has(key));
}
