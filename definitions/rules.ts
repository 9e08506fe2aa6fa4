/** Checked rules: who may read and write the documents of a collection. access/ compiles them for a principal. */
import type { Path } from '../replica/values/keypath.ts';
import type { Value } from '../replica/values/value.ts';

/** The users to whom a rule applies. `roles`: those who have at least one of these roles. */
export type Grantee =
  { readonly to: 'anyone' | 'signedIn' } | { readonly to: 'roles'; readonly roles: readonly string[] };

/** A placeholder for a claim. Its value comes from the token of each request. */
export class ClaimReference {
  readonly path: Path;
  /** In a keypath: the kind of the set's members, of which the claim names one. */
  readonly memberKind: 'id' | 'int' | undefined;
  constructor(path: Path, memberKind?: 'id' | 'int') {
    this.path = path;
    this.memberKind = memberKind;
  }
}

export type Operand = Value | ClaimReference | readonly (Value | ClaimReference)[];

export const hasClaims = (operand: Operand): boolean =>
  operand instanceof ClaimReference || (Array.isArray(operand) && operand.some(hasClaims));

/** A keypath that may contain claims. */
export type RulePath = readonly (string | ClaimReference)[];

export interface Comparison {
  readonly kind: 'eq' | 'ne' | 'gt' | 'gte' | 'lt' | 'lte' | 'in' | 'contains' | 'startsWith' | 'exists';
  readonly path: RulePath;
  readonly operand: Operand;
  /** The kind of the field; undefined without a definition. */
  readonly fieldKind: string | undefined;
  /** Reads a claim as a value of that kind; undefined if it is none. */
  readonly readClaim: (claim: Value) => Value | undefined;
}

/** Whether a comparison looks for the user among the items or keys of a field, as in a list of members. */
export const testsMembers = ({ kind, path, operand }: Comparison): boolean =>
  (kind === 'contains' && hasClaims(operand)) || path.some((key) => key instanceof ClaimReference);

/** A filter that may contain claims. */
export type Condition =
  | { readonly kind: 'and' | 'or'; readonly conditions: readonly Condition[] }
  | { readonly kind: 'not'; readonly condition: Condition }
  /** The document of another collection whose `_id` stands at the path exists, and the condition holds for it. */
  | { readonly kind: 'is'; readonly path: Path; readonly collection: string; readonly condition: Condition }
  /** The condition holds for a document of the reverse field `name`: one whose reference leads to this one. */
  | {
      readonly kind: 'some';
      readonly name: string;
      readonly reference: Path;
      readonly collection: string;
      readonly condition: Condition;
    }
  | Comparison;

interface RuleBase {
  readonly grantee: Grantee;
  /** The custom mutations of which one must make the write. Missing if any way of writing will do. */
  readonly through?: readonly string[] | undefined;
}

export interface Rule extends RuleBase {
  /** Undefined if the rule holds for every document. */
  readonly where: Condition | undefined;
  /** A rule for reading has the filter `true`, by which the app confirms that it means every document. */
  readonly statesAll?: true;
}

/** The keypaths that each kind of operation may write to. */
export interface AllowedOperations {
  readonly set: readonly RulePath[];
  readonly remove: readonly RulePath[];
  readonly increment: readonly RulePath[];
  readonly setAttachment: readonly RulePath[];
}

export interface UpdateRule extends RuleBase {
  /** Undefined if the rule holds for every document. */
  readonly before: Condition | undefined;
  /** Undefined if the rule allows every resulting document. */
  readonly after: Condition | undefined;
  /** Undefined if the rule allows all operations. */
  readonly only: AllowedOperations | undefined;
}

/** An action is allowed if one of its rules allows it. */
export interface AccessRules {
  readonly read: readonly Rule[];
  readonly create: readonly Rule[];
  readonly update: readonly UpdateRule[];
  readonly remove: readonly Rule[];
  /** Who reads the versions of a document, among its readers. Missing if the definition names nobody. */
  readonly history?: readonly Rule[];
}

/** The options `read` and `write` of a field. One rule of a list is enough. */
export interface FieldRules {
  readonly path: Path;
  /** Who sees the field in which documents, among their readers; undefined: all of them. */
  readonly read: readonly Rule[] | undefined;
  /** Who of these may write it, among the writers of the document; undefined: all of them. */
  readonly write: readonly UpdateRule[] | undefined;
}

/** The collections that a condition reads through a reverse field. @param isBehind whether it stands behind one */
export function collectionsBehindSome(condition: Condition | undefined, isBehind = false): readonly string[] {
  if (condition === undefined) return [];
  if ('conditions' in condition) return condition.conditions.flatMap((one) => collectionsBehindSome(one, isBehind));
  if (!('condition' in condition)) return [];
  const isSome = isBehind || condition.kind === 'some';
  const own = isSome && condition.kind !== 'not' ? [condition.collection] : [];
  return [...own, ...collectionsBehindSome(condition.condition, isSome)];
}

/** The rules of a collection that defines none: only the admin may read and write it. */
export const noRules: AccessRules = { read: [], create: [], update: [], remove: [] };
