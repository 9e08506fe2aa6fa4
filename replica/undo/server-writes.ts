/** What an undo must know of a collection's definition to tell the server's writes from people's. */
import type { StoredDocument } from '../query/stored-document.ts';
import type { Path } from '../values/keypath.ts';
import type { DocumentVersion } from '../versions.ts';
import type { MaybeNode } from './restoration.ts';

export interface ServerWrites {
  /** Whether each write sets a keypath, so that its later value is nothing to report. */
  isStamp(path: Path): boolean;
  /** Whether the server gives a keypath its value, at the creation or at each write. */
  isSetByServer(path: Path): boolean;
  /** H40. Whether the handler of a sink has made a later version. */
  isOfSink(version: DocumentVersion): boolean;
  /** H42. The stored tree of a document, as today's `migrate` would leave it. */
  migrated(document: StoredDocument | undefined): MaybeNode;
}
