/** Rules that are valid, but grant what their author cannot mean. Each of them stops the start. */
import { nameOf } from './check-conditions.ts';
import type { Definitions } from './definitions.ts';
import { openMemberships } from './open-memberships.ts';
import { collectionsBehind, type Reached, type Ruled, reachedByRules } from './rule-reach.ts';
import { ClaimReference } from './rules.ts';

/** One sentence for each cause, with the text that mends it. */
export function unsafeRules(definitions: Definitions): readonly string[] {
  const { collections, otherRules } = definitions;
  return [
    ...collections.flatMap((definition) => keptMembers(definition, `collection ${JSON.stringify(definition.name)}`)),
    ...keptMembers({ access: otherRules }, 'otherCollections'),
    ...openMemberships(definitions),
    ...unsharedTargets(definitions),
  ];
}

function keptMembers(rules: Ruled, place: string): readonly string[] {
  const faults = new Set(reachedByRules('', rules).flatMap((reached) => keptMember(reached) ?? []));
  return Array.from(faults, (fault) => `${place}: ${fault}`);
}

/** Null is a value, and the typed API takes a member out of a map by writing null or false. */
function keptMember({ condition, isNegated }: Reached): string | undefined {
  if (condition.kind !== 'exists' || !(condition.path.at(-1) instanceof ClaimReference)) return undefined;
  // A key that takes a right away, as in a map of bans, errs on the safe side.
  if (condition.operand === isNegated) return undefined;
  const isFlag = condition.fieldKind === 'boolean';
  const values = isFlag ? 'null or false' : 'null';
  const remedy = isFlag ? '.eq(true)' : '.ne(null)';
  return `a rule tests whether ${nameOf(condition.path)} exists, which also holds for a former member whose key is ${values}: in place of .exists(), write ${remedy}`;
}

/** Where a spoke lacks the documents, `is` and `some` allow nothing, and `none` allows anything. */
function unsharedTargets(definitions: Definitions): readonly string[] {
  return [...(definitions.spokes ?? [])].flatMap(([kind, scope]) => {
    const shared = new Set(scope.map(({ collection }) => collection));
    return scope.flatMap(({ collection, mayWrite }) => {
      const definition = definitions.get(collection);
      const missing = definition ? collectionsBehind(definition, mayWrite).difference(shared) : [];
      return Array.from(
        missing,
        (target) =>
          `spoke ${JSON.stringify(kind)}: the rules of ${collection} read ${target}, whose documents it does not get: add ${target}: { read: true } to its scope`,
      );
    });
  });
}
