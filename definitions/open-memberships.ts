/**
 * Finds the rules that let users join whatever they like.
 *
 * A membership is a document that `some` or `none` finds by a claim, so it decides rights in the document to which it
 * refers. Whoever may choose that reference freely decides these rights. Roles and the app's own code are trusted with
 * that, and an app that means it says so with a condition on the reference.
 */
import { isDeepStrictEqual } from 'node:util';
import { memberAt } from '../replica/crdt/document.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { nameOf } from './check-conditions.ts';
import type { CollectionDefinition, Definitions } from './definitions.ts';
import { demands, type Reached, reachedByRules } from './rule-reach.ts';
import { type Comparison, type Condition, hasClaims, noRules, type Rule, type UpdateRule } from './rules.ts';
import { serverFieldAt } from './server-fields.ts';

interface Membership {
  readonly definition: CollectionDefinition;
  readonly reference: Path;
  /** What a document must meet to count. */
  readonly condition: Condition;
  /** Whether it takes rights away, as a ban does. */
  readonly isNegated: boolean;
}

/** One sentence for each cause, with the text that mends it. */
export function openMemberships(definitions: Definitions): readonly string[] {
  if (!definitions.api.generated) return [];
  const faults = definitions.collections
    .flatMap((definition) => reachedByRules(definition.name, definition))
    .flatMap((reached) => membershipOf(reached, definitions) ?? [])
    .flatMap((membership) => openActions(membership).map((action) => faultOf(membership, action)));
  return [...new Set(faults)];
}

function membershipOf({ condition: found, isNegated }: Reached, definitions: Definitions): Membership | undefined {
  if (found.kind !== 'some' || userTestsIn(found.condition).length === 0) return undefined;
  const definition = definitions.get(found.collection);
  if (definition === undefined || definition.api === false) return undefined;
  return { definition, reference: found.reference, condition: found.condition, isNegated };
}

/** The comparisons by which a condition looks for the user in the document itself. */
function userTestsIn(condition: Condition): readonly Comparison[] {
  if ('conditions' in condition) return condition.conditions.flatMap(userTestsIn);
  return 'operand' in condition && hasClaims(condition.operand) ? [condition] : [];
}

function openActions(membership: Membership): readonly string[] {
  const { definition, reference } = membership;
  if (isGuarded(definition, reference)) return [];
  const { create, update } = definition.access ?? noRules;
  const mayMove = ({ only }: UpdateRule) =>
    only?.set.some((path) => path.every((key, depth) => key === reference[depth])) ?? true;
  const isOpen = (rule: Rule | UpdateRule, written: Condition | undefined) =>
    isForUsers(rule) && !demands(written, (part) => narrows(part, reference)) && !isHarmless(membership, written);
  const creates = create.some((rule) => isOpen(rule, rule.where)) && !needsGuardedValue(membership);
  const moves = update.some((rule) => mayMove(rule) && isOpen(rule, rule.after));
  return [...(creates ? ['create'] : []), ...(moves ? ['update'] : [])];
}

const isForUsers = ({ grantee, through }: Rule | UpdateRule): boolean =>
  grantee.to !== 'roles' && through === undefined;

/** Whether the server sets the field, or a rule of its own says who may write it. */
const isGuarded = (definition: CollectionDefinition, path: Path): boolean =>
  serverFieldAt(definition, path) !== undefined || hasWriteRule(definition, path);

const hasWriteRule = ({ fieldRules = [] }: CollectionDefinition, path: Path): boolean =>
  fieldRules.some(
    ({ path: ruled, write }) =>
      isWithin(path, ruled) && write?.every((rule) => !isForUsers(rule) || rule.after !== undefined),
  );

const narrows = (part: Condition, path: Comparison['path']): boolean =>
  'path' in part && part.kind !== 'exists' && part.kind !== 'ne' && nameOf(part.path) === nameOf(path);

/** Whether what a rule lets users write gives them no right, and takes none from others. */
function isHarmless({ definition, condition, isNegated }: Membership, written: Condition | undefined): boolean {
  const namesWriter = ({ path }: Comparison) =>
    serverFieldAt(definition, path.map(String)) !== undefined || demands(written, (part) => narrows(part, path));
  if (isNegated && userTestsIn(condition).every(namesWriter)) return true;
  // A request to join must have a status that does not count yet.
  return demands(condition, (needed) => demands(written, (given) => excludes(given, needed)));
}

function excludes(one: Condition, other: Condition): boolean {
  if (!('operand' in one && 'operand' in other) || nameOf(one.path) !== nameOf(other.path)) return false;
  const given = valuesOf(one);
  const needed = valuesOf(other);
  if (given === undefined) return false;
  if (other.kind === 'ne') return given.every((value) => isDeepStrictEqual(value, other.operand));
  return needed !== undefined && !given.some((value) => needed.some((same) => isDeepStrictEqual(value, same)));
}

/** Undefined unless the comparison lists its values. */
function valuesOf({ kind, operand }: Comparison): readonly unknown[] | undefined {
  if (hasClaims(operand)) return undefined;
  if (kind === 'eq') return [operand];
  return kind === 'in' && Array.isArray(operand) ? operand : undefined;
}

/** Whether a new document counts only once somebody with more rights has written a field, as for an approval. */
function needsGuardedValue({ definition, condition }: Membership): boolean {
  return demands(condition, (needed) => {
    if (needed.kind !== 'eq' && needed.kind !== 'in') return false;
    const path = needed.path.map(String);
    if (!hasWriteRule(definition, path) || serverFieldAt(definition, path)) return false;
    const initial = memberAt(definition.defaults, path, 0) ?? null;
    return !valuesOf(needed)?.some((value) => isDeepStrictEqual(value, initial));
  });
}

function faultOf({ definition, reference }: Membership, action: string): string {
  const name = nameOf(reference);
  return `collection ${JSON.stringify(definition.name)}: its documents decide rights through some or none, and a rule of ${action} lets users choose any ${name}: add a condition on the ${name}, such as { ${name}: { is: { owner: { eq: claim('sub') } } } }, or { ${name}: { is: { _id: { exists: true } } } } if anybody may join`;
}
