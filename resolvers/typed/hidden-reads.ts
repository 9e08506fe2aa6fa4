/**
 * Refuses a mutation whose resolver reads a field that its caller may not read. The field would be `null`, so a check
 * such as `if (account.isFrozen)` would pass, and `through` would then allow the write. Once the resolver has ended,
 * reads only make the response, which shows such a field as `null`.
 */
import { ForbiddenError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { SharedContext } from '../shared-context.ts';

export const guardWhile =
  (isRunning: () => boolean): NonNullable<SharedContext['guardOf']> =>
  ({ definition, document }, reader) => {
    const hidden = reader.hiddenIn?.(document) ?? [];
    if (hidden.length === 0) return undefined;
    return (key, value) => {
      for (const path of hidden) if (path[0] === key) guard(value, namesOf(definition, path), definition, isRunning);
      return value;
    };
  };

const namesOf = (definition: CollectionDefinition, path: Path): Path =>
  path.map((key, depth) => fieldBelow(rootOf(definition), path.slice(0, depth + 1))?.renamed ?? key);

/** The other members of a map stay readable, also by a spread. */
function guard(value: unknown, names: Path, { name }: CollectionDefinition, isRunning: () => boolean): void {
  const get = () => {
    if (!isRunning()) return null;
    const remedy = 'test it in a rule or in beforeCommit, or read it with asAdmin() in a server resolver';
    throw new ForbiddenError(`the resolver has read ${names.join('.')} of ${name}, which you may not read: ${remedy}`);
  };
  const map = names.slice(1, -1).reduce((above, key) => (isRecord(above) ? above[key] : undefined), value);
  if (names.length === 1) get();
  else if (isRecord(map)) Object.defineProperty(map, names.at(-1) ?? '', { get, enumerable: false });
}
