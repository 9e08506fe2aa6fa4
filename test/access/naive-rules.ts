/**
 * A naive reading of the rule language: it judges one plain document at a time, straight from what `collections.ts`
 * says. The compiled rules are compared with it.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Principal } from '../../access/principal.ts';

export type Fields = Readonly<Record<string, unknown>>;
export type Keys = readonly string[];

type Asking = Pick<Principal, 'subject' | 'roles' | 'claims'>;

/** What `anyone`, `signedIn` and `role` return. */
export interface SourceRule {
  readonly to: string;
  readonly roles?: readonly string[];
  readonly where?: unknown;
  readonly only?: unknown;
}

export interface NaiveWrite {
  readonly kind: string;
  readonly path: Keys;
}

export interface SourceAccess {
  readonly read: readonly SourceRule[];
  readonly create: readonly SourceRule[];
  readonly update: readonly SourceRule[];
  readonly remove: readonly SourceRule[];
}

/** The `read` and `write` of fields, by keypath. */
export type SourceRestrictions = Readonly<
  Record<string, { readonly read?: SourceRule; readonly write?: SourceRule } | undefined>
>;

/** Undefined: the token lacks a claim, so nobody can say. */
type Truth = boolean | undefined;

export const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

export function valueIn(value: unknown, [key, ...rest]: Keys): unknown {
  if (key === undefined) return value;
  return isObject(value) && Object.hasOwn(value, key) ? valueIn(value[key], rest) : undefined;
}

/** A document in which the keys of a path lead to another value, or to none. */
export function withValue(document: unknown, path: Keys, value: unknown): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (value === undefined && valueIn(document, path) === undefined) return document;
  const { [key]: former, ...others } = isObject(document) ? document : {};
  const next = withValue(former, rest, value);
  return next === undefined ? others : { ...others, [key]: next };
}

/** What one principal may do. */
export class NaiveRights {
  readonly #rules: SourceAccess;
  readonly #restrictions: SourceRestrictions;
  readonly #who: Asking;
  readonly #all: readonly Fields[];

  /** @param all the documents of the collection before any write, to which `parent` and `children` lead */
  constructor(rules: SourceAccess, restrictions: SourceRestrictions, who: Asking, all: readonly Fields[]) {
    this.#all = all;
    this.#rules = rules;
    this.#restrictions = restrictions;
    this.#who = who;
  }

  sees(document: Fields): boolean {
    return this.#isAllowed('read', document);
  }

  creates(document: Fields): boolean {
    return this.#isAllowed('create', document);
  }

  updates(before: Fields, after: Fields, writes: readonly NaiveWrite[]): boolean {
    return this.#rules.update.some((rule) => {
      const { where, only } = rule;
      const sides = isObject(where) && 'before' in where ? where : { before: where, after: where };
      if (!this.#isGranted(rule) || !this.#holds(sides.before, before) || !this.#holds(sides.after, after))
        return false;
      return only === undefined || writes.every((write) => this.#names(only, write));
    });
  }

  removes(document: Fields): boolean {
    return this.#isAllowed('remove', document);
  }

  /** The fields that `read` or `write` keeps from the principal. */
  withheld(right: 'read' | 'write'): readonly Keys[] {
    return Object.entries(this.#restrictions).flatMap(([keypath, restriction]) => {
      const rule = restriction?.[right];
      return rule === undefined || this.#isGranted(rule) ? [] : [keypath.split('.')];
    });
  }

  #isAllowed(action: 'read' | 'create' | 'remove', document: Fields): boolean {
    return this.#rules[action].some((rule) => this.#isGranted(rule) && this.#holds(rule.where, document));
  }

  #isGranted({ to, roles = [] }: SourceRule): boolean {
    if (to === 'signedIn') return this.#who.subject !== undefined;
    return to === 'anyone' || roles.some((role) => this.#who.roles.includes(role));
  }

  #holds(where: unknown, document: Fields): boolean {
    return truthOf(where, document, this.#who.claims, this.#all) === true;
  }

  /** Whether `only` names the field of a write, or one above it. */
  #names(only: unknown, { kind, path }: NaiveWrite): boolean {
    return listOf(valueIn(only, [kind])).some((field) => {
      const keys = typeof field === 'string' ? field.split('.') : keysOf(valueIn(field, ['$path']), this.#who.claims);
      return keys?.every((key, at) => key === path[at]) ?? false;
    });
  }
}

/** Kleene's tables for three truth values. */
const not = (truth: Truth): Truth => (truth === undefined ? undefined : !truth);
const and = (truths: readonly Truth[]): Truth =>
  truths.includes(false) ? false : truths.includes(undefined) ? undefined : true;
const or = (truths: readonly Truth[]): Truth => not(and(truths.map(not)));

export function truthOf(condition: unknown, document: Fields, claims: Fields, all: readonly Fields[]): Truth {
  if (!isObject(condition)) return condition === true || condition === undefined;
  const { $path, ...members } = condition;
  const of = (member: unknown) => truthOf(member, document, claims, all);
  const forSome = (inner: unknown, isJoined: (other: Fields) => boolean) =>
    or(all.filter(isJoined).map((other) => truthOf(inner, other, claims, all)));
  if ($path !== undefined) return testsHold(keysOf($path, claims), members, document, claims);
  return and(
    Object.entries(members).map(([name, member]) => {
      if (name === 'not') return not(of(member));
      if (name === 'and') return and(listOf(member).map(of));
      if (name === 'or') return or(listOf(member).map(of));
      if (name === 'parent') return forSome(valueIn(member, ['is']), ({ _id }) => _id === document.parent);
      if (name === 'children') {
        const [some, none] = [valueIn(member, ['some']), valueIn(member, ['none'])];
        const truth = forSome(some ?? none, ({ parent }) => parent === document._id);
        return some === undefined ? not(truth) : truth;
      }
      return testsHold([name], member, document, claims);
    }),
  );
}

/** `{ eq: … }`, or the tests of the fields of a map. */
function testsHold(path: Keys | undefined, tests: unknown, document: Fields, claims: Fields): Truth {
  if (path === undefined) return undefined;
  return and(
    Object.entries(isObject(tests) ? tests : {}).map(([test, operand]) =>
      isObject(operand) && !('$claim' in operand)
        ? testsHold([...path, test], operand, document, claims)
        : testHolds(test, comparedAt(path, test, document), bound(operand, claims, readerAt(path, test, operand))),
    ),
  );
}

/** `likes` is the only counter here. It counts as 0 until somebody writes it. */
function comparedAt(path: Keys, test: string, document: Fields): unknown {
  const found = valueIn(document, path);
  return found === undefined && test !== 'exists' && isDeepStrictEqual(path, ['likes']) ? 0 : found;
}

function testHolds(test: string, found: unknown, operand: unknown): Truth {
  if (operand === undefined) return undefined;
  if (test === 'exists') return (found !== undefined) === operand;
  if (test === 'in' && !Array.isArray(operand)) return undefined;
  if (test === 'startsWith' && typeof operand !== 'string') return undefined;
  if (found === undefined) return false;
  if (test === 'eq') return isDeepStrictEqual(found, operand);
  if (test === 'ne') return !isDeepStrictEqual(found, operand);
  if (test === 'in') return listOf(operand).some((item) => isDeepStrictEqual(found, item));
  if (test === 'contains') {
    if (typeof found === 'string') return typeof operand === 'string' && found.includes(operand);
    return listOf(found).some((item) => isDeepStrictEqual(item, operand));
  }
  if (test === 'startsWith') return typeof found === 'string' && found.startsWith(String(operand));
  const isOrdered =
    (typeof found === 'number' && typeof operand === 'number') ||
    (typeof found === 'string' && typeof operand === 'string');
  if (!isOrdered) return false;
  return test === 'gt' ? found > operand : found <= operand;
}

type Read = (claim: unknown) => unknown;

const asText: Read = (claim) => (typeof claim === 'string' || typeof claim === 'number' ? String(claim) : undefined);
const asNumber: Read = (claim) => (typeof claim === 'number' ? claim : undefined);

/** Reads a claim as the kind of a field; undefined if it is of another kind. `extra` holds any JSON. */
function readerAt([field]: Keys, test: string, operand: unknown): Read {
  // The claims that are lists have only texts.
  if (test === 'in' && isObject(operand)) return (claim) => claim;
  if (field === 'extra') return (claim) => claim;
  return field === 'likes' || field === 'address' ? asNumber : asText;
}

/** Undefined if a claim is missing. */
function bound(operand: unknown, claims: Fields, read: Read): unknown {
  if (isObject(operand)) return read(valueIn(claims, [String(operand.$claim)]) ?? undefined);
  if (!Array.isArray(operand)) return operand;
  const items = operand.map((item) => bound(item, claims, read));
  return items.includes(undefined) ? undefined : items;
}

/** Undefined if a claim is missing, or cannot be a key. */
function keysOf(path: unknown, claims: Fields): Keys | undefined {
  const keys = listOf(path).map((key) => bound(key, claims, asText));
  return keys.includes(undefined) ? undefined : keys.map(String);
}
