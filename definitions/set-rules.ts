/** What the option `only` of a rule means for sets. */
import { keyOfMember } from '../replica/values/sets.ts';
import { storedPlace } from './check-conditions.ts';
import type { FieldDefinitions } from './definitions.ts';
import { ClaimReference, type RulePath } from './rules.ts';
import { setPaths } from './values.ts';

/** Like storedPlace, where the last key may name a member of a set. @throws {DefinitionError} */
export function writtenPlace(path: RulePath, fields: FieldDefinitions | undefined): ReturnType<typeof storedPlace> {
  const [last, above] = [path.at(-1), storedPlace(path.slice(0, -1), fields)];
  if (last === undefined || above.field?.kind !== 'setOf') return storedPlace(path, fields);
  const kind = above.field.of.kind === 'int' ? 'int' : 'id';
  const key =
    last instanceof ClaimReference
      ? new ClaimReference(last.path, kind)
      : keyOfMember(kind === 'int' ? Number(last) : last);
  return { path: [...above.path, key], field: above.field };
}

/**
 * Whoever may set a set, or a member of it, may also discard that.
 * @param settable the keypaths of `only.set`
 */
export const discardable = (settable: readonly RulePath[], fields: FieldDefinitions = {}): readonly RulePath[] =>
  setPaths({ fields }).flatMap((set) =>
    settable
      .filter((path) => path.slice(0, set.length).every((key, depth) => key === set[depth]))
      .map((path) => (path.length > set.length ? path : set)),
  );
