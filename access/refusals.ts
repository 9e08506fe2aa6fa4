/**
 * Explains why the rules refuse a write: for each rule of the action, which part failed. The text has roles and field
 * names, and never a stored value.
 *
 * A client learns which condition failed only if it could test that condition itself, on fields that it sees. Otherwise
 * it gets all conditions that it cannot test, and learns that one of them failed. The operator learns which.
 */
import { ForbiddenError } from '../common/errors.ts';
import { nameOf } from '../definitions/check-conditions.ts';
import { ClaimReference, type Condition } from '../definitions/rules.ts';

/** A document that a merge has left unsettled (R1, R2). */
export interface Unsettled {
  readonly collection: string;
  readonly id: string;
  readonly kind: 'remnant' | 'twoCreators';
}

/** What only the operator learns of a condition that fails. */
export interface Cause {
  /** The condition, in words. */
  readonly needs?: string;
  /** The claims that it compares, and that the token lacks. */
  readonly missingClaims?: readonly string[];
  readonly unsettled?: Unsettled | undefined;
}

/** Why one rule does not allow an action. */
export type Failure = { readonly rule: string } & (
  | { readonly failed: 'signedIn' }
  | { readonly failed: 'role'; readonly roles: readonly string[] }
  /** None of these mutations makes the write. */
  | { readonly failed: 'through'; readonly mutations: readonly string[] }
  /** The conditions on at least one of the fields fail. `before` and `after` are the sides of an update. */
  | ({ readonly failed: 'filter' | 'before' | 'after'; readonly fields: readonly string[] } & Cause)
  | { readonly failed: 'only'; readonly operation: string; readonly fields: readonly string[] }
  /** The token lacks the claim of `onCreate` or `onWrite`, or has one that does not fit. */
  | { readonly failed: 'claim' }
  /** No rule refuses, but a hidden document has the `_id` (A6), or refers to it (R3). */
  | { readonly failed: 'taken' | 'named' }
);

/** What one rule says. Without `failed`, it allows the action. */
export type Outcome = Failure | { readonly rule: string; readonly failed?: undefined };

export interface Refused {
  readonly collection: string;
  readonly action: 'read' | 'create' | 'update' | 'remove';
  /** Given if the rules are those of a field. */
  readonly field?: string;
}

/** What each rule says about an action. */
export interface Account {
  readonly about: Refused;
  /** Undefined if it holds for a list, or for all documents. */
  readonly id: string | undefined;
  readonly allowed: boolean;
  readonly rules: readonly Outcome[];
}

export class Refusal {
  readonly members: Refused & { readonly rules: readonly Failure[] };
  /** Undefined if it holds for all documents. */
  readonly id: string | undefined;

  constructor(refused: Refused, rules: readonly Failure[], id?: string) {
    this.members = { ...refused, rules };
    this.id = id;
  }
}

/** This is no method of `Refusal`, because a device makes refusals too and would then bundle all these texts. */
export const explainRefusal = ({ members, id }: Refusal): string =>
  reasonsOf({ about: members, id, allowed: false, rules: members.rules });

export function reasonsOf({ about: { action, field }, id, allowed, rules }: Account): string {
  const allowing = rules.flatMap(({ rule, failed }) => (failed === undefined ? rule : []));
  if (allowed && id === undefined) return `shown where ${allowing.join(' or ')} holds`;
  // The versions of two concurrent creators may each pass a different rule (R2).
  if (allowed) return allowing.length === 0 ? 'several rules together allow it' : `${allowing[0]} allows it`;
  if (rules.length === 0) return `no rule allows it: ${field ?? `access.${action}`} is for the admin`;
  return rules.flatMap((one) => (one.failed === undefined ? [] : `${one.rule} ${problemOf(one)}`)).join('; ');
}

export function problemOf(failure: Failure): string {
  switch (failure.failed) {
    case 'signedIn':
      return 'needs a signed-in user';
    case 'role':
      return `needs the role ${failure.roles.join(' or ')}`;
    case 'through':
      return `holds only through the mutation ${failure.mutations.join(' or ')}`;
    case 'only':
      return `does not allow ${failure.operation} of ${failure.fields.join()}`;
    case 'filter':
      return `fails on ${failure.fields.join(' or ')}${causeOf(failure)}`;
    case 'claim':
      return 'needs a token with a fitting claim';
    case 'taken':
      return 'does not show the document that has this _id';
    case 'named':
      return 'does not show documents that still refer to this _id';
    default:
      return `fails on ${failure.fields.join(' or ')} ${failure.failed} the write${causeOf(failure)}`;
  }
}

function causeOf({ needs, missingClaims, unsettled }: Cause): string {
  if (needs === undefined) return '';
  const parts = [`it needs ${needs}`];
  if (missingClaims) parts.push(`the token has no ${missingClaims.join(' and no ')}`);
  if (unsettled) {
    const state = unsettled.kind === 'remnant' ? 'is a remnant' : 'has two creators who disagree';
    parts.push(`${unsettled.collection}/${unsettled.id} ${state}`);
  }
  return ` (${parts.join(', and ')})`;
}

/** The operator's account of a refusal, if the error is one. */
export const refusalIn = (error: unknown): Refusal | undefined =>
  error instanceof Error && error.cause instanceof Refusal ? error.cause : undefined;

export const mayNot = ({ action, collection }: Refused, id: string): string =>
  `you may not ${action} document ${JSON.stringify(id)} of ${JSON.stringify(collection)}`;

/** The error for an id that a hidden document has (A6), or refers to (R3). It gives the client no reason. */
export function takenId(collection: string, id: string, failed: 'taken' | 'named'): ForbiddenError {
  const refused = { collection, action: 'create' } as const;
  const cause = new Refusal(refused, [{ rule: 'access.read', failed }], id);
  return new ForbiddenError(mayNot(refused, id), { cause });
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

/** The part of a condition that fails, and the fields that decide. */
export interface Blame {
  readonly condition: Condition;
  readonly fields: readonly string[];
}

/**
 * In a conjunction, blames the first member with which it fails.
 * @param isSearched whether it stands within `some`, where that member fails only together with those before it
 */
export function blamed(condition: Condition, holds: (condition: Condition) => boolean, isSearched = false): Blame {
  switch (condition.kind) {
    case 'and': {
      const { conditions } = condition;
      for (const [place, member] of conditions.entries()) {
        const afterOthers = (last: Condition): Condition => ({
          kind: 'and',
          conditions: [...conditions.slice(0, place), last],
        });
        if (holds(afterOthers(member))) continue;
        const blame = blamed(member, (last) => holds(afterOthers(last)), isSearched);
        return isSearched ? { ...blame, condition: afterOthers(blame.condition) } : blame;
      }
      // No single condition fails here if the write has changed a document to which the rule's reference leads back.
      return { condition, fields: fieldsIn(condition) };
    }
    case 'or': {
      const all = condition.conditions.map((member) => blamed(member, holds, isSearched));
      const fields = [...new Set(all.flatMap((one) => one.fields))];
      return { condition: { kind: 'or', conditions: all.map((one) => one.condition) }, fields };
    }
    case 'is':
    case 'some': {
      const through = (inner: Condition) => holds({ ...condition, condition: inner });
      const isSome = condition.kind === 'some';
      const inner = through(always)
        ? blamed(condition.condition, through, isSearched || isSome)
        : { condition: isSome ? condition.condition : always, fields: [] };
      return { condition: { ...condition, condition: inner.condition }, fields: behind(condition, inner.fields) };
    }
    default:
      return { condition, fields: fieldsIn(condition) };
  }
}

/** The claims that a condition compares. */
export function claimsIn(condition: Condition): readonly ClaimReference[] {
  if ('conditions' in condition) return condition.conditions.flatMap(claimsIn);
  if ('condition' in condition) return claimsIn(condition.condition);
  const parts: readonly unknown[] = [condition.path, condition.operand].flat();
  return parts.filter((part) => part instanceof ClaimReference);
}

function behind(join: Extract<Condition, { readonly kind: 'is' | 'some' }>, fields: readonly string[]) {
  const name = join.kind === 'is' ? nameOf(join.path) : join.name;
  return fields.length === 0 ? [name] : fields.map((field) => `${name}.${field}`);
}
