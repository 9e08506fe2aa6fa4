/** Names the writes that a deploy restricts to named mutations by `through`, and those that it opens again. */
import { type Formula, implies, mutationsIn, withoutThrough } from '../../access/formulas.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { writeActions } from '../../definitions/named-mutations.ts';
import { definedFields } from '../../definitions/values.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import type { Change } from './definition-changes.ts';
import type { ExposedRules } from './exposed-rules.ts';

const steps = [
  '1. Deploy the mutations, and let all clients write through them.',
  '2. Deploy this change when no older client is in use, or has unsent writes.',
];

export function throughChanges(
  definition: CollectionDefinition,
  was: ExposedRules,
  is: ExposedRules,
): readonly Change[] {
  const { plural } = definition;
  const ofActions = writeActions.flatMap((action) =>
    compared(`${action}d`, was.whoMay(action), is.whoMay(action)).map((change) => ({ ...change, plural })),
  );
  const ofFields = definedFields(definition).flatMap(({ path }) => {
    const field = formatKeypath(path);
    // The members of a map would repeat what is said about the map.
    if (!was.given('write', field) && !is.given('write', field)) return [];
    const changes = compared('written', was.guardsOf('write', path), is.guardsOf('write', path));
    return changes.map((change) => ({ ...change, plural, field }));
  });
  return [...ofActions, ...ofFields];
}

/** @param done such as `created` */
function compared(done: string, was: Formula, is: Formula): readonly Omit<Change, 'plural'>[] {
  const former = mutationsIn(was);
  const present = mutationsIn(is);
  if (former.length > 0 && !implies(withoutThrough(is), withoutThrough(was)))
    return [{ effect: 'wider', what: `may be ${done} without the mutation ${former.join(' or ')}` }];
  if (present.length > 0 && !implies(withoutThrough(was), withoutThrough(is)))
    return [{ effect: 'twoSteps', what: `must be ${done} through the mutation ${present.join(' or ')}`, steps }];
  if (former.length === 0 || implies(is, was)) return [];
  return [{ effect: 'wider', what: `may be ${done} by more users or mutations than before` }];
}
