/**
 * Encodes a read as a need, the set of rows that it requires. Conditions on references are lists of ids at this point,
 * so no need follows a reference.
 */
import type { GraphQLInputType } from 'graphql';
import { syncLimits } from '../../../common/limits/devices.ts';
import type { CollectionDefinition } from '../../../definitions/definitions.ts';
import { idField } from '../../../definitions/names.ts';
import { fieldBelow, referenceIn, rootOf } from '../../../definitions/values.ts';
import { formAt, isIdPath, storedPath } from '../../../replica/query/filters/fields.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { decodeGlobalId } from '../../../resolvers/global-ids.ts';
import { isTypedInput, type TypedInput } from '../../../resolvers/typed/filters.ts';
import { type Api, filterTypeOf } from '../api.ts';
import { sameJson } from '../results.ts';
import { isMemberTest, type MemberTest } from './loaded-family.ts';
import { familyName, type Member, type Need } from './needs.ts';
import { needOfIds } from './planned-needs.ts';
import { spelledFilter } from './untyped-operands.ts';

/** The typed conditions from which the parts of filters were made. */
export type TypedConditions = WeakMap<Filter, TypedInput>;

export interface NeededWindow {
  readonly order: readonly OrderField[];
  readonly size: number;
}

const mostChoices = 3;

export class NeedEncoder {
  readonly #definition: CollectionDefinition;
  readonly #conditions: TypedConditions;
  readonly #subject: string | undefined;
  readonly #filterType: GraphQLInputType | undefined;

  constructor(api: Api, definition: CollectionDefinition, conditions: TypedConditions) {
    this.#subject = api.principal.subject;
    this.#filterType = filterTypeOf(api, definition);
    this.#definition = definition;
    this.#conditions = conditions;
  }

  /** The ids outside which a filter has no match; undefined if it names none, or too many. */
  idsIn(filter: Filter | undefined): readonly string[] | undefined {
    for (const part of this.#partsOf(filter)) {
      if ((part.kind !== 'eq' && part.kind !== 'in') || !isIdPath(part.path)) continue;
      const values = part.kind === 'in' ? part.values : [part.value];
      const ids = values.filter((id) => typeof id === 'string').filter((id) => !this.#isGlobal(part.path, id));
      if (ids.length <= syncLimits.eachValues) return ids;
    }
    return undefined;
  }

  /**
   * The needs that would serve a read, one for each value that could be its member, the likeliest first.
   * @returns none if no scope can have the filter, as with a search
   */
  needsOf(filter: Filter | undefined, window?: NeededWindow): readonly Need[] {
    const ids = this.idsIn(filter);
    if (ids !== undefined) return [needOfIds(this.#definition.name, ids)];
    const parts = this.#partsOf(filter);
    const isVariable = (test: MemberTest) => (test.kind === 'eq' || this.#targetOf(test.path)) && this.#memberIn(test);
    const rankOf = ({ path, value }: MemberTest) => (value === this.#subject ? 2 : Number(!this.#targetOf(path)));
    const tests = parts.filter(isMemberTest).filter(isVariable);
    const likeliest = tests.sort((a, b) => rankOf(a) - rankOf(b)).slice(0, mostChoices);
    return (tests.length > 0 ? likeliest : [undefined]).flatMap((test) => this.#needOf(parts, test, window) ?? []);
  }

  #needOf(parts: readonly Filter[], varied: MemberTest | undefined, window?: NeededWindow): Need | undefined {
    const collection = this.#definition.name;
    const others = parts.filter((part) => part !== varied).map((part) => this.#typed(part));
    if (others.includes(undefined)) return undefined;
    const texts = [...new Set(others.map((other) => canonicalJson(spelledFilter(other, this.#filterType))))].sort();
    const and: TypedInput[] = texts.map((text) => JSON.parse(text));
    const { path, member = '' } = (varied && this.#memberIn(varied)) ?? {};
    const orderBy = window?.order.map((field) => nested(this.#namesAt(field.path), field.direction));
    const family = familyName({ collection, path, where: and.length > 1 ? { and } : and[0], orderBy });
    return { family, members: [member], size: window?.size ?? 0 };
  }

  /** The conditions that must all hold. The server itself adds the test for complete documents (D12). */
  #partsOf(filter: Filter | undefined): readonly Filter[] {
    if (filter === undefined || filter.kind === 'complete') return [];
    if (filter.kind === 'and' && !this.#conditions.has(filter))
      return filter.filters.flatMap((part) => this.#partsOf(part));
    if (filter.kind !== 'or') return [filter];
    // A global id is compared both as it is and decoded, and only the decoded id can match.
    const ways = filter.filters.filter((way) => !(isMemberTest(way) && this.#isGlobal(way.path, way.value)));
    return ways.length === 1 ? this.#partsOf(ways[0]) : [filter];
  }

  /** Undefined unless the typed condition has just one text or number, which fits its GraphQL type. */
  #memberIn(test: Filter): { readonly path: readonly string[]; readonly member: Member } | undefined {
    const path: string[] = [];
    const typed = this.#typed(test);
    let member: unknown = typed;
    while (isTypedInput(member)) {
      const [entry, other] = Object.entries(member);
      if (entry === undefined || other !== undefined) return undefined;
      path.push(entry[0]);
      member = entry[1];
    }
    if (path.at(-1) !== test.kind) return undefined;
    if (typeof member !== 'string' && typeof member !== 'number') return undefined;
    return sameJson(spelledFilter(typed, this.#filterType), typed) ? { path, member } : undefined;
  }

  #typed(filter: Filter): TypedInput | undefined {
    if (filter.kind === 'not') {
      const not = this.#typed(filter.filter);
      return not && { not };
    }
    if ('path' in filter && this.#comparesIds(filter.path)) return this.#typedIds(filter);
    const given = this.#conditions.get(filter);
    if (given !== undefined || !('filters' in filter)) return given;
    const parts = filter.filters.map((part) => this.#typed(part));
    return parts.includes(undefined) ? undefined : { [filter.kind]: parts };
  }

  /** A comparison that ignores case compares folded texts, which only its own condition can spell. */
  #comparesIds(path: Path): boolean {
    return this.#targetOf(path) !== undefined && formAt(path) === undefined;
  }

  #typedIds(filter: Extract<Filter, { readonly path: Path }>): TypedInput | undefined {
    if (filter.kind === 'passes') return undefined;
    if (filter.kind === 'in' && filter.values.length > syncLimits.eachValues) return undefined;
    const names = this.#namesAt(filter.path);
    if (this.#fieldAt(filter.path)?.kind === 'reference') names.push(idField(names.pop() ?? ''));
    return nested([...names, filter.kind], filter.kind === 'in' ? filter.values : filter.value);
  }

  #namesAt(path: Path): string[] {
    return storedPath(path).map((key, place) => this.#fieldAt(path.slice(0, place + 1))?.renamed ?? String(key));
  }

  #fieldAt(path: Path) {
    return fieldBelow(rootOf(this.#definition), storedPath(path));
  }

  /** The collection whose ids a keypath has. */
  #targetOf(path: Path): string | undefined {
    return isIdPath(path) ? this.#definition.name : referenceIn(this.#fieldAt(path))?.to;
  }

  #isGlobal(path: Path, id: unknown): boolean {
    const named = typeof id === 'string' ? decodeGlobalId(id) : undefined;
    return named !== undefined && named.collection === this.#targetOf(path);
  }
}

const nested = ([name = '', ...inner]: readonly string[], value: unknown): TypedInput => ({
  [name]: inner.length > 0 ? nested(inner, value) : value,
});
