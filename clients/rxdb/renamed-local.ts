/** A migration renames the fields of a document, but not those of the server's state that is stored with it. */
import { type Renamed, renamedConflicts, renamedKeypath, renamedPath, renamedRow } from '../connection/renamed.ts';
import type { Known, Local } from './edits.ts';

/** Both sides get the new names, so that the rename itself is no edit. */
export function renamedLocal(local: Local, renamed: Renamed | undefined): Local {
  if (renamed === undefined) return local;
  const { fields, known } = local;
  return { ...local, fields: fields && renamedRow(fields, renamed), known: known && renamedKnown(known, renamed) };
}

function renamedKnown(known: Known, renamed: Renamed): Known {
  const { fields, conflicts, unseen, edits } = known;
  const moved = (paths: readonly (readonly string[])[]) => paths.map((path) => renamedPath(path, renamed));
  return {
    ...known,
    fields: renamedRow(fields, renamed),
    ...(conflicts && { conflicts: renamedConflicts(conflicts, renamed) }),
    ...(unseen && { unseen: unseen.map((each) => ({ ...each, paths: moved(each.paths) })) }),
    ...(edits && {
      edits: edits.map((edit) => ({
        ...edit,
        paths: moved(edit.paths),
        settles: edit.settles.map((keypath) => renamedKeypath(keypath, renamed)),
      })),
    }),
  };
}
