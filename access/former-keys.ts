/**
 * H7. A user can resume the feed of transactions at any token, also from before they had access. The keys of a map or a
 * set are values, such as who was invited, so a replayed keypath ends before the first key that is gone.
 */
import { valueAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LoggedChange } from '../replica/replica.ts';
import { formatKeypath, readKeypath } from '../replica/values/keypath.ts';

export function withoutFormerKeys(change: LoggedChange): LoggedChange {
  const paths = new Set(change.paths.map((keypath) => presentPart(keypath, change.document)));
  return { ...change, paths: [...paths] };
}

/** The first key stays, because it names a field. */
function presentPart(keypath: string, document: StoredDocument | undefined): string {
  let path = readKeypath(keypath);
  while (path.length > 1 && (document === undefined || valueAt(document.state, path) === undefined))
    path = path.slice(0, -1);
  return formatKeypath(path);
}
