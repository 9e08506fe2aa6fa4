/**
 * Says why rules refuse: for each rule of the action, what failed. It names roles and fields, and never a value.
 * A21. The client learns a failed condition only if it could test that condition itself, on fields that it sees. Else
 *      it learns all conditions that it cannot test, as one of these failed. The operator learns which.
 */
import { ForbiddenError } from '../common/errors.ts';
import { nameOf } from '../definitions/check-conditions.ts';
import type { Condition } from '../definitions/rules.ts';

/** Why one rule does not allow an action. */
export type Failure = { readonly rule: string } & (
  | { readonly failed: 'signedIn' }
  | { readonly failed: 'role'; readonly roles: readonly string[] }
  /** The conditions on at least one of the fields fail. `before` and `after` are the sides of an update. */
  | { readonly failed: 'filter' | 'before' | 'after'; readonly fields: readonly string[] }
  | { readonly failed: 'only'; readonly operation: string; readonly fields: readonly string[] }
  /** The token lacks the claim of `onCreate` or `onWrite`, or has one that does not fit. */
  | { readonly failed: 'claim' }
  /** No rule refuses, but a hidden document has the `_id` (A6), or refers to it (R3). */
  | { readonly failed: 'taken' | 'named' }
);

export interface Refused {
  readonly collection: string;
  readonly action: 'read' | 'create' | 'update' | 'remove';
  /** Given if the rules are those of a field. */
  readonly field?: string;
}

export class Refusal {
  readonly members: Refused & { readonly rules: readonly Failure[] };

  constructor(refused: Refused, rules: readonly Failure[]) {
    this.members = { ...refused, rules };
  }

  get reasons(): string {
    const { action, field, rules } = this.members;
    if (rules.length === 0) return `no rule allows it: ${field ?? `access.${action}`} is for the admin`;
    return rules.map((failure) => `${failure.rule} ${problemOf(failure)}`).join('; ');
  }
}

function problemOf(failure: Failure): string {
  switch (failure.failed) {
    case 'signedIn':
      return 'needs a signed-in user';
    case 'role':
      return `needs the role ${failure.roles.join(' or ')}`;
    case 'only':
      return `does not allow ${failure.operation} of ${failure.fields.join()}`;
    case 'filter':
      return `fails on ${failure.fields.join(' or ')}`;
    case 'claim':
      return 'needs a token with a fitting claim';
    case 'taken':
      return 'does not show the document that has this _id';
    case 'named':
      return 'does not show documents that still refer to this _id';
    default:
      return `fails on ${failure.fields.join(' or ')} ${failure.failed} the write`;
  }
}

/** The operator's account of a refusal, if the error is one. */
export const refusalIn = (error: unknown): Refusal | undefined =>
  error instanceof Error && error.cause instanceof Refusal ? error.cause : undefined;

export const mayNot = ({ action, collection }: Refused, id: string): string =>
  `you may not ${action} document ${JSON.stringify(id)} of ${JSON.stringify(collection)}`;

/** A6, R3. The client learns no reason. */
export function takenId(collection: string, id: string, failed: 'taken' | 'named'): ForbiddenError {
  const refused = { collection, action: 'create' } as const;
  return new ForbiddenError(mayNot(refused, id), { cause: new Refusal(refused, [{ rule: 'access.read', failed }]) });
}

/** The conditions that must all hold. */
export const conjunctsOf = (condition: Condition | undefined): readonly Condition[] => {
  if (condition === undefined) return [];
  return condition.kind === 'and' ? condition.conditions.flatMap(conjunctsOf) : [condition];
};

/** The fields that a condition tests, also behind references: `workspace.memberships.role`. */
export function fieldsIn(condition: Condition): readonly string[] {
  if ('conditions' in condition) return [...new Set(condition.conditions.flatMap(fieldsIn))];
  if (condition.kind === 'not') return fieldsIn(condition.condition);
  return 'condition' in condition ? behind(condition, fieldsIn(condition.condition)) : [nameOf(condition.path)];
}

const always: Condition = { kind: 'and', conditions: [] };

/** The fields to blame for a condition that fails: in a conjunction, those of the first member with which it fails. */
export function blamed(condition: Condition, holds: (condition: Condition) => boolean): readonly string[] {
  switch (condition.kind) {
    case 'and': {
      const { conditions } = condition;
      for (const [place, member] of conditions.entries()) {
        const afterOthers = (last: Condition) =>
          holds({ kind: 'and', conditions: [...conditions.slice(0, place), last] });
        if (!afterOthers(member)) return blamed(member, afterOthers);
      }
      // A13. A reference back to the written document no longer leads to what the rule saw.
      return fieldsIn(condition);
    }
    case 'or':
      return [...new Set(condition.conditions.flatMap((member) => blamed(member, holds)))];
    case 'is':
    case 'some': {
      const through = (inner: Condition) => holds({ ...condition, condition: inner });
      return behind(condition, through(always) ? blamed(condition.condition, through) : []);
    }
    default:
      return fieldsIn(condition);
  }
}

function behind(join: Extract<Condition, { readonly kind: 'is' | 'some' }>, fields: readonly string[]) {
  const name = join.kind === 'is' ? nameOf(join.path) : join.name;
  return fields.length === 0 ? [name] : fields.map((field) => `${name}.${field}`);
}
