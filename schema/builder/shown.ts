/** Pages and live results have the same fields in the generic and the typed API; only their documents differ. */
import type { OutputRefShape } from '@pothos/core';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentView } from '../../resolvers/global-ids.ts';

/** How one of the APIs shows documents. */
export interface Shown {
  readonly view: DocumentView;
  readonly type: 'Document' | OutputRefShape<unknown>;
  /** The value that the resolvers of the type get. */
  readonly of: (document: StoredDocument) => unknown;
}

export const generic: Shown = { view: 'document', type: 'Document', of: (document) => document };
