/** The scopes of a hub's spokes in words, so that two sets of definitions can be compared. */
import type { Definitions } from '../definitions/definitions.ts';
import type { Condition } from '../definitions/rules.ts';
import { claimsIn } from './refusals.ts';
import { inWords } from './rule-words.ts';

/** One collection in the scope of one kind of spoke. */
export interface DescribedShare {
  readonly kind: string;
  readonly collection: string;
  readonly mayWrite: boolean;
  /** All of them must hold. */
  readonly conditions: readonly string[];
  readonly claims: readonly string[];
}

const conjuncts = (condition: Condition): readonly Condition[] =>
  condition.kind === 'and' ? condition.conditions.flatMap(conjuncts) : [condition];

export const describedScopes = ({ spokes }: Definitions): readonly DescribedShare[] =>
  [...(spokes ?? [])].flatMap(([kind, scope]) =>
    scope.map(({ collection, mayWrite, where }) => ({
      ...{ kind, collection, mayWrite },
      conditions: where ? conjuncts(where).map((condition) => inWords(condition)) : [],
      claims: where ? [...new Set(claimsIn(where).map(({ path }) => path.join('.')))] : [],
    })),
  );
