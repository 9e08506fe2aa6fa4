/** Rules and schedules that are valid, and most likely do something other than their author means. */
import type { Path } from '../replica/values/keypath.ts';
import { nameOf } from './check-conditions.ts';
import type { Definitions } from './definitions.ts';
import { collectionsBehind, conditionsIn, demands, membershipsIn, type Ruled } from './rule-reach.ts';
import {
  type AccessRules,
  ClaimReference,
  type Comparison,
  type Condition,
  type Grantee,
  noRules,
  type UpdateRule,
} from './rules.ts';

/** One sentence for each cause, with its remedy. */
export function ruleWarnings(definitions: Definitions): readonly string[] {
  const { collections, otherRules } = definitions;
  const memberships = membershipsIn(collections);
  return [
    ...collections.flatMap(({ name, access = noRules, fieldRules }) =>
      [
        ...warningsOf({ access, fieldRules }),
        ...memberships.flatMap(({ collection, path }) => (collection === name ? openDoors(access, path) : [])),
      ].map((text) => `collection ${JSON.stringify(name)}: ${text}`),
    ),
    ...warningsOf({ access: otherRules }).map((text) => `otherCollections: ${text}`),
    ...unsharedTargets(definitions),
  ];
}

/**
 * Warns of rules that read a collection which a spoke does not get: there, `is` and `some` allow nothing, and `none`
 * allows anything.
 */
function unsharedTargets({ collections, spokes }: Definitions): readonly string[] {
  return [...(spokes ?? [])].flatMap(([kind, scope]) => {
    const shared = scope.map(({ collection }) => collection);
    return collections.flatMap((definition) =>
      [...(shared.includes(definition.name) ? collectionsBehind(definition, true) : [])]
        .filter((target) => !shared.includes(target))
        .map(
          (target) =>
            `spoke ${JSON.stringify(kind)}: the rules of ${definition.name} read ${target}, whose documents it does not get: add ${target} to its scope`,
        ),
    );
  });
}

function warningsOf(rules: Ruled): readonly string[] {
  const warnings = conditionsIn(rules).flatMap((condition) =>
    condition.kind === 'exists' ? (keptMember(condition) ?? []) : [],
  );
  return [...new Set(warnings)];
}

/** Null is a value, and the typed API takes a member out of a map by writing null or false. */
function keptMember({ path, fieldKind }: Comparison): string | undefined {
  if (!(path.at(-1) instanceof ClaimReference)) return undefined;
  const [values, remedy] =
    fieldKind === 'boolean' ? ['null or false', '.eq(true)'] : ['null', '.ne(null), or test the value'];
  return `a rule tests whether ${nameOf(path)} exists, which also holds for a former member whose key is ${values}: in place of .exists(), write ${remedy}`;
}

/** A document that `some` or `none` finds decides rights in the one to which it refers. Roles are trusted with that. */
function openDoors({ create, update }: AccessRules, reference: Path): readonly string[] {
  const name = nameOf(reference);
  const isOpen = ({ to }: Grantee, condition: Condition | undefined) =>
    to !== 'roles' &&
    !demands(condition, (part) => 'path' in part && part.kind !== 'exists' && nameOf(part.path) === name);
  const mayMove = ({ only }: UpdateRule) =>
    only?.set.some((path) => path.every((key, depth) => key === reference[depth])) ?? true;
  const actions = [
    ...(create.some(({ grantee, where }) => isOpen(grantee, where)) ? ['create'] : []),
    ...(update.some((rule) => mayMove(rule) && isOpen(rule.grantee, rule.after)) ? ['update'] : []),
  ];
  return actions.map(
    (action) =>
      `its documents decide rights through some or none, and a rule of ${action} lets users choose any ${name}: add a condition such as { ${name}: { is: … } }`,
  );
}
