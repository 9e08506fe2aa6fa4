/** Rules that are valid, and most likely allow more than their author means. */
import { nameOf } from './check-conditions.ts';
import type { Definitions } from './definitions.ts';
import { conditionsIn } from './rule-reach.ts';
import { type AccessRules, ClaimReference, type Comparison } from './rules.ts';

/** One sentence for each cause, with its remedy. */
export function ruleWarnings({ collections, otherRules }: Definitions): readonly string[] {
  return [
    ...collections.flatMap(({ name, access }) =>
      (access === undefined ? [] : warningsOf(access)).map((text) => `collection ${JSON.stringify(name)}: ${text}`),
    ),
    ...warningsOf(otherRules).map((text) => `otherCollections: ${text}`),
  ];
}

function warningsOf(rules: AccessRules): readonly string[] {
  const warnings = conditionsIn(rules).flatMap((condition) =>
    condition.kind === 'exists' ? (keptMember(condition) ?? []) : [],
  );
  return [...new Set(warnings)];
}

/** Null is a value (L6), and the typed API takes a member out of a map by writing null or false. */
function keptMember({ path, fieldKind }: Comparison): string | undefined {
  if (!(path.at(-1) instanceof ClaimReference)) return undefined;
  const [values, remedy] =
    fieldKind === 'boolean' ? ['null or false', '.eq(true)'] : ['null', '.ne(null), or test the value'];
  return `a rule tests whether ${nameOf(path)} exists, which also holds for a former member whose key is ${values}: in place of .exists(), write ${remedy}`;
}
