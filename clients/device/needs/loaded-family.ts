/**
 * The loaded scopes of one family: reads that differ in one value, the member. A device may have thousands of members,
 * so a read looks up its own instead of testing all.
 */
import { fieldReader } from '../../../replica/query/filters/fields.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import { equalValues, type Value } from '../../../replica/values/value.ts';
import { allOf } from '../../../resolvers/filters.ts';
import type { LoadedScope } from '../engine-types.ts';
import type { Row } from '../row.ts';
import { edgeIdOf, Window } from '../window.ts';
import { areApart, type Bound, boundsOf } from './bounds.ts';
import type { FamilyName, Member, Need } from './needs.ts';

/** The condition that selects the documents of one member. */
export type MemberTest = Extract<Filter, { readonly value: Value }> & { readonly kind: 'eq' | 'contains' };

export const isMemberTest = (filter: Filter | undefined): filter is MemberTest =>
  (filter?.kind === 'eq' || filter?.kind === 'contains') && typeof filter.value !== 'object';

/** The members of a scope, by the value that documents have. */
export type MemberTests = ReadonlyMap<unknown, { readonly member: Member; readonly test: MemberTest | undefined }>;

export interface LoadedMember {
  readonly need: Need;
  readonly test: MemberTest | undefined;
  readonly scope: LoadedScope;
  /** Undefined unless the member has a window. While the window has all matches, no edge has this id. */
  readonly edgeId: string | undefined;
}

export class LoadedFamily {
  /** The range conditions that all members share. */
  readonly bounds: readonly Bound[];
  readonly #name: FamilyName;
  readonly #rest: Filter | undefined;
  readonly #order: readonly OrderField[];
  readonly #scopes: { readonly scope: LoadedScope; readonly place: number; readonly tests: MemberTests }[] = [];
  /** The test of any member; undefined if the family has no path. */
  #sample: MemberTest | undefined;

  constructor(name: FamilyName, rest: Filter | undefined, order: readonly OrderField[]) {
    this.bounds = boundsOf(rest);
    this.#name = name;
    this.#rest = rest;
    this.#order = order;
  }

  /** @param place the index of the scope among all scopes */
  add(scope: LoadedScope, place: number, tests: MemberTests): void {
    this.#scopes.push({ scope, place, tests });
    this.#sample ??= tests.values().next().value?.test;
  }

  /** The members that may hold matches of a filter. */
  namedIn(filter: Filter | undefined): readonly LoadedMember[] {
    // A calendar has a family for each day. Comparing bounds is far cheaper than attempting a proof for each.
    if (areApart(this.bounds, boundsOf(filter))) return [];
    return this.#having(this.#sample ? operandsIn(filter, this.#sample) : ['']);
  }

  /** The members that a row belongs to, if it meets the other conditions. */
  namedBy(row: Row): readonly LoadedMember[] {
    const value: unknown = this.#sample ? fieldReader(this.#sample.path)(row) : '';
    return this.#having([value].flat());
  }

  /** The filter that holds for the matches of any of these members. */
  filterOf(members: readonly LoadedMember[]): Filter | undefined {
    const tests = members.flatMap(({ test }) => test ?? []);
    return allOf([this.#rest, anyOf(tests)].filter((part) => part !== undefined));
  }

  windowOf(member: LoadedMember, edgeId: string): Window {
    return new Window(member.scope, edgeId, this.filterOf([member]), this.#order, member.need);
  }

  #having(values: readonly unknown[]): readonly LoadedMember[] {
    const members: LoadedMember[] = [];
    for (const value of values)
      for (const { scope, place, tests } of this.#scopes) {
        const found = tests.get(value);
        if (found === undefined) continue;
        const need = { family: this.#name, members: [found.member], size: scope.first ?? 0 };
        const edgeId = scope.first ? edgeIdOf(scope, place, found.member) : undefined;
        members.push({ need, test: found.test, scope, edgeId });
      }
    return members;
  }
}

function anyOf(tests: readonly MemberTest[]): Filter | undefined {
  const [first] = tests;
  if (first === undefined || tests.length === 1) return first;
  if (first.kind === 'contains') return { kind: 'or', filters: tests };
  return { kind: 'in', path: first.path, values: tests.map(({ value }) => value) };
}

function operandsIn(filter: Filter | undefined, sample: MemberTest): readonly Value[] {
  if (filter === undefined) return [];
  if ('filters' in filter) return filter.filters.flatMap((part) => operandsIn(part, sample));
  if (filter.kind === 'in') return equalValues(filter.path, sample.path) ? filter.values : [];
  return isMemberTest(filter) && equalValues(filter.path, sample.path) ? [filter.value] : [];
}
