/** `mustExist`: a reference that a write changes must lead to a document that the writer sees at the commit. */

import { DocumentNotFoundError } from '../common/errors.ts';
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { queriedPath } from '../definitions/field-comparison.ts';
import { idsIn } from '../definitions/reference-paths.ts';
import { definedFields, referenceIn } from '../definitions/values.ts';
import { readAt } from '../replica/query/members.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import type { SharedWriter } from './shared-context.ts';

interface CheckedReference {
  readonly path: Path;
  /** Of a set: the keypath of its members. */
  readonly queried: Path;
  readonly to: string;
}

const referencesOf = memoized((definition: CollectionDefinition): readonly CheckedReference[] =>
  definedFields(definition).flatMap(({ path, field }) => {
    const reference = referenceIn(field);
    return reference?.mustExist ? [{ path, queried: queriedPath(path, field), to: reference.to }] : [];
  }),
);

const targetsOf = (document: StoredDocument | undefined, path: Path): ReadonlySet<string> =>
  new Set(idsIn(path, document && readAt(document.state, path)));

/** Waits for the commit, because the transaction may still create a target, remove it, or change the reference. */
export function checkTargetsAtCommit(
  writer: SharedWriter,
  definition: CollectionDefinition,
  { before, after }: { readonly before: StoredDocument | undefined; readonly after: StoredDocument },
  argumentOf: (path: Path) => string,
): void {
  for (const { path, queried, to } of referencesOf(definition)) {
    const former = targetsOf(before, queried);
    const added = [...targetsOf(after, queried)].filter((id) => !former.has(id));
    if (added.length === 0) continue;
    writer.atCommit(after, (document) => {
      const kept = targetsOf(document, queried);
      const missing = added.find((id) => kept.has(id) && writer.get(to, id) === undefined);
      if (missing === undefined) return;
      writer.checkNotErased?.(to, missing);
      // Not BAD_USER_INPUT, which is final: an adapter would give up a write that has only overtaken the creation of
      // its target.
      throw new DocumentNotFoundError(
        to,
        missing,
        `${formatKeypath(path)} must name one that exists and that you may see, so create it first, or name another`,
        argumentOf(path),
      );
    });
  }
}
