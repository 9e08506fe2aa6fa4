/** D6. `mustExist`: a reference that a write changes must lead to a document that the writer sees at the commit. */
import type { GuardedWriter } from '../access/guarded-writer.ts';
import { BadUserInputError } from '../common/errors.ts';
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { definedFields } from '../definitions/values.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';

interface CheckedReference {
  readonly path: Path;
  readonly to: string;
}

const referencesOf = memoized((definition: CollectionDefinition): readonly CheckedReference[] =>
  definedFields(definition).flatMap(({ path, field }) =>
    field.kind === 'reference' && field.mustExist ? [{ path, to: field.to }] : [],
  ),
);

function targetsOf(document: StoredDocument | undefined, path: Path): ReadonlySet<string> {
  const value = document && valueAt(document.state, path);
  return new Set(typeof value === 'string' ? [value] : []);
}

/** Waits for the commit, because the transaction may still create a target, remove it, or change the reference. */
export function checkTargetsAtCommit(
  writer: GuardedWriter,
  definition: CollectionDefinition,
  { before, after }: { readonly before: StoredDocument | undefined; readonly after: StoredDocument },
  argumentOf: (path: Path) => string,
): void {
  for (const { path, to } of referencesOf(definition)) {
    const former = targetsOf(before, path);
    const added = [...targetsOf(after, path)].filter((id) => !former.has(id));
    if (added.length === 0) continue;
    writer.atCommit(after, (document) => {
      const kept = targetsOf(document, path);
      const missing = added.find((id) => kept.has(id) && writer.get(to, id) === undefined);
      if (missing === undefined) return;
      throw new BadUserInputError(
        argumentOf(path),
        `${formatKeypath(path)} must name a document of ${JSON.stringify(to)} that exists and that you may see, and ${JSON.stringify(missing)} does not: name another, or create it first`,
      );
    });
  }
}
