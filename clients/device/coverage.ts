/**
 * Decides whether the device has all documents that a read may find (V11). The read is covered if its filter implies
 * those of the scopes, if it asks for ids or unique values that the device has, or if it asks for the documents that
 * reference a new id which a queued mutation has generated.
 */
import { coerceInputValue } from 'graphql';
import type { ReadFrom } from '../../access/rule-filter.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { idField } from '../../definitions/names.ts';
import { fieldBelow, referenceIn, rootOf } from '../../definitions/values.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { fieldReader, isIdPath, storedPath } from '../../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import { implies } from '../../replica/query/filters/implication.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import { withoutMembers } from '../../replica/query/members.ts';
import type { PageRequest } from '../../replica/query/pages/page-request.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value } from '../../replica/values/value.ts';
import { decodeGlobalId } from '../../resolvers/global-ids.ts';
import { withOwnMembers } from '../../resolvers/inherited-names.ts';
import { conditionOf, type Each, splitEach } from '../../resolvers/sync/each.ts';
import { readFindFilter } from '../../resolvers/sync/find-filters.ts';
import { isTypedInput, typedFilter, typedOrder } from '../../resolvers/typed/filters.ts';
import { type Api, filterTypeOf } from './api.ts';
import type { LoadedScope, Variables } from './engine-types.ts';
import { entryOf } from './keyed.ts';
import { areApart, boundsOf, conjunctsOf, isBound } from './needs/bounds.ts';
import { isMemberTest, LoadedFamily, type LoadedMember, type MemberTests } from './needs/loaded-family.ts';
import { type FamilyName, type Member, type Need, needMetBy, partsOf } from './needs/needs.ts';
import { NotSyncedError, needsServer, sameJson } from './results.ts';
import { isGenerated, type Row, type Slot } from './row.ts';
import { heldPart } from './unique-holders.ts';
import { Edge, edgeIdOf, edges, Window } from './window.ts';

/** Reads rows without asking for coverage. */
export interface Evidence {
  slot(collection: string, id: string): Slot;
  confirmed(collection: string, id: string): Slot;
  /** The rows, shown or confirmed, that match a filter of unique values. Without it, such rows prove nothing. */
  holders?(collection: string, filter: Filter): readonly Row[];
}

/** The ids of `newId()`, and UUIDs. No document refers to one before its own document exists. */
const randomId = /^(?:[\da-f]{32}|[\da-f-]{36})$/;

const predicateOf = memoized((filter: Filter) => compileFilter(filter));

const edgeOf = (window: Window, order: readonly OrderField[], evidence: Evidence) =>
  new Edge(window, evidence.slot(edges, window.edgeId), order);

const always: Filter = { kind: 'and', filters: [] };

const onlyMember: MemberTests = new Map([['', { member: '', test: undefined }]]);

/** Each change of scopes makes a new coverage, which need not read the members of the other scopes again. */
const knownTests = memoized((_: CollectionDefinition) => new WeakMap<Each['values'], MemberTests>());

/** The same for the filters of derived scopes, which follow no references. */
const knownFilters = memoized((_: CollectionDefinition) => new WeakMap<LoadedScope, Filter | undefined>());

/** The rows of a derived scope whose range overlaps that of a read. */
export interface Overlap {
  /** Whether the scope is a window that lacks some of its matches. */
  readonly isTruncated: boolean;
  has(row: Row): boolean;
}

const hasEdge = (member: LoadedMember, evidence: Evidence): member is LoadedMember & { edgeId: string } =>
  member.edgeId !== undefined && evidence.slot(edges, member.edgeId) !== undefined;

export class Coverage {
  readonly #api: Api;
  readonly #whole = new Set<string>();
  readonly #filters = new Map<string, Filter[]>();
  readonly #windows = new Map<string, Window[]>();
  readonly #families = new Map<string, Map<FamilyName, LoadedFamily>>();
  /** What the tests that stand for references ask of their targets. */
  readonly #targets = new Map<Filter, ReadFrom | undefined>();

  constructor(api: Api, scopes: readonly LoadedScope[]) {
    this.#api = api;
    for (const [place, scope] of scopes.entries())
      try {
        for (const part of partsOf(scope)) this.#add(part, place);
      } catch {
        // A scope that the manifest cannot read covers only the ids of its rows.
      }
  }

  /** False if no scope would bring the row. */
  mayHold(row: Row, evidence: Evidence): boolean {
    const filters = [...(this.#filters.get(row.collection) ?? [])];
    const windows = [...(this.#windows.get(row.collection) ?? [])];
    for (const family of this.#familiesOf(row.collection))
      for (const member of family.namedBy(row))
        if (hasEdge(member, evidence)) windows.push(family.windowOf(member, member.edgeId));
        else filters.push(family.filterOf([member]) ?? always);
    const mayMatch = (filter: Filter | undefined) => !filter || this.#holds(filter, row, evidence) !== false;
    const isWithin = (window: Window) => mayMatch(window.filter) && edgeOf(window, window.order, evidence).follows(row);
    return this.#whole.has(row.collection) || filters.some(mayMatch) || windows.some(isWithin);
  }

  /** Whether a declared scope without an edge is known to bring the row. */
  declaresRow(row: Row, evidence: Evidence): boolean {
    const filters = this.#filters.get(row.collection) ?? [];
    return this.#whole.has(row.collection) || filters.some((filter) => this.#holds(filter, row, evidence));
  }

  /** The members whose filters are known to hold for the row, wherever their edges are. */
  membersWith(row: Row, evidence: Evidence): readonly Need[] {
    return this.#familiesOf(row.collection).flatMap((family) => {
      const holds = (member: LoadedMember) => this.#holds(family.filterOf([member]) ?? always, row, evidence);
      return family.namedBy(row).flatMap((member) => (holds(member) ? member.need : []));
    });
  }

  /**
   * Whether the scopes cover a read. One proof combines the declared scopes with the derived scopes of only one family.
   */
  covers(collection: string, filter: Filter | undefined, evidence: Evidence): boolean {
    const isEnough = (family: LoadedFamily) => {
      const whole = family.namedIn(filter).filter((member) => !hasEdge(member, evidence));
      return whole.length > 0 && this.declares(collection, filter, evidence, family.filterOf(whole) ?? always);
    };
    if (this.declares(collection, filter, evidence)) return true;
    return this.#familiesOf(collection).some(isEnough) || this.#isHeld(collection, filter, evidence);
  }

  /** Whether the device has a row for each unique value that a read asks for outside the declared scopes. */
  #isHeld(collection: string, filter: Filter | undefined, evidence: Evidence): boolean {
    const keys = this.#api.definitions.get(collection)?.uniqueKeys ?? [];
    const holders = (named: Filter) => evidence.holders?.(collection, named) ?? [];
    const filters = keys.flatMap((key) => heldPart(filter, key, holders) ?? []);
    return filters.length > 0 && this.declares(collection, filter, evidence, { kind: 'or', filters });
  }

  /** Whether the declared scopes cover a read. @param besides counts as a further scope */
  declares(collection: string, filter: Filter | undefined, evidence: Evidence, besides?: Filter): boolean {
    const filters = this.#filters.get(collection) ?? [];
    return (
      this.#whole.has(collection) ||
      implies(filter, besides ? [...filters, besides] : filters, {
        hasAll: (path, value) => this.#hasAll(collection, path, value, evidence),
        passes: (test, value) => this.#passes(test, value, evidence),
      })
    );
  }

  /** The edges before which the device has all matches of a read. Those of declared windows come first. */
  *edgesFor({ collection, filter, order }: PageRequest, evidence: Evidence): Generator<Edge> {
    const windows = [...(this.#windows.get(collection) ?? [])];
    for (const family of this.#familiesOf(collection))
      for (const member of family.namedIn(filter))
        if (hasEdge(member, evidence)) windows.push(family.windowOf(member, member.edgeId));
    for (const window of windows) {
      if (window.sharedWith(order).fields.length === 0) continue;
      if (!window.filter || this.declares(collection, filter, evidence, window.filter))
        yield edgeOf(window, order, evidence);
    }
  }

  /** The derived scopes that would cover a read if its range had not moved, as `lt: $now` does with time. */
  *overlaps(collection: string, filter: Filter | undefined, evidence: Evidence): Generator<Overlap> {
    const bounds = boundsOf(filter);
    const isOverlapping = (family: LoadedFamily) => family.bounds.length > 0 && !areApart(family.bounds, bounds, true);
    for (const family of bounds.length > 0 ? this.#familiesOf(collection).filter(isOverlapping) : [])
      for (const member of family.namedIn(filter)) {
        const held = family.filterOf([member]) ?? always;
        const isMoved = (part: Filter) => isBound(part) && bounds.some(({ path }) => sameJson(path, part.path));
        const filters = conjunctsOf(held).filter((part) => !isMoved(part));
        if (!this.declares(collection, filter, evidence, { kind: 'and', filters })) continue;
        const window = hasEdge(member, evidence) ? family.windowOf(member, member.edgeId) : undefined;
        const edge = window && edgeOf(window, window.order, evidence);
        yield { isTruncated: edge !== undefined, has: (row) => predicateOf(held)(row) && edge?.follows(row) !== false };
      }
  }

  /** The error that names a scope which would cover a read. @param window one that would, too */
  missing(collection: string, filter: Filter | undefined, window?: string): NotSyncedError {
    const where = this.#filters.has(collection) && this.#conditionOf(collection, filter);
    const scopes = [window, where && `{ collection: '${collection}', where: { ${where} } }`];
    const named = [...scopes.filter(Boolean), `{ collection: '${collection}' }`].join(' or ');
    return new NotSyncedError(`this device may lack documents of ${collection}: add the scope ${named}`);
  }

  /** A window that would cover a first page, if it is easy to spell. */
  windowFor({ collection, filter, order, first, after, before, last, offset = 0 }: PageRequest): string | undefined {
    const condition = filter?.kind === 'eq' && this.#conditionOf(collection, filter);
    const paths = order.map(({ path }) => storedPath(path));
    if ((filter && !condition) || paths.length === 0 || paths.some(({ length }) => length > 1)) return undefined;
    if (!first || first + offset > syncLimits.windowRows || (after ?? before ?? last) !== undefined) return undefined;
    const fields = paths.map((path, at) => {
      return `{ ${this.#fieldAt(collection, path)?.renamed ?? path.join()}: '${order[at]?.direction}' }`;
    });
    const where = condition ? ` where: { ${condition} },` : '';
    return `{ collection: '${collection}',${where} orderBy: [${fields.join(', ')}], first: ${first + offset} }`;
  }

  #conditionOf(collection: string, filter: Filter | undefined): string | undefined {
    if (filter?.kind === 'and') return filter.filters.map((part) => this.#conditionOf(collection, part)).find(Boolean);
    if (filter?.kind !== 'eq' || filter.path.length > 1 || typeof filter.value === 'bigint') return undefined;
    const field = this.#fieldAt(collection, filter.path);
    const name = field?.renamed ?? filter.path.join();
    return `${field?.kind === 'reference' ? idField(name) : name}: { eq: ${JSON.stringify(filter.value)} }`;
  }

  #familiesOf(collection: string): readonly LoadedFamily[] {
    return [...(this.#families.get(collection)?.values() ?? [])];
  }

  #add(scope: LoadedScope, place: number): void {
    const { collection, where, orderBy, edge } = scope;
    const filters = entryOf(this.#filters, collection, () => []);
    const definition = this.#api.definitions.get(collection);
    if (definition === undefined) return;
    const { each, rest } = splitEach(where);
    const known = knownFilters(definition);
    const filter = known.get(scope) ?? this.filterOf(definition, rest);
    if (scope.isDerived) known.set(scope, filter);
    const order = () => typedOrder(definition, orderBy);
    if (each || scope.isDerived) {
      const { family } = needMetBy(scope);
      const tests = each ? this.#testsOf(definition, each) : onlyMember;
      const families = entryOf(this.#families, collection, () => new Map());
      entryOf(families, family, () => new LoadedFamily(family, filter, order())).add(scope, place, tests);
    } else if (edge !== undefined) {
      const window = new Window(scope, edgeIdOf(scope, place), filter, order());
      entryOf(this.#windows, collection, () => []).push(window);
    } else if (filter) filters.push(filter);
    else this.#whole.add(collection);
  }

  #testsOf(definition: CollectionDefinition, { path, values }: Each): MemberTests {
    const known = knownTests(definition);
    const testOf = (member: Member) => {
      const test = this.filterOf(definition, conditionOf(path, member));
      return isMemberTest(test) ? [[test.value, { member, test }] as const] : [];
    };
    const tests = known.get(values) ?? new Map(values.flatMap(testOf));
    known.set(values, tests);
    return tests;
  }

  /** @throws if the manifest cannot read the filter */
  filterOf(definition: CollectionDefinition, where: Variables | undefined): Filter | undefined {
    const { definitions, schema } = this.#api;
    const type = filterTypeOf(this.#api, definition);
    const coerce = (json: unknown) => type && coerceInputValue(withOwnMembers(json, schema), type);
    const input = readFindFilter(where ?? {}, { definitions, definition, type }, coerce);
    if (!isTypedInput(input)) throw needsServer('this filter');
    const join = (path: Path, target?: ReadFrom): Filter => {
      const test: Filter = { kind: 'passes', path, test: () => false };
      this.#targets.set(test, target);
      return test;
    };
    return atOnce(typedFilter(definition, input, { definitions, reader: { matching: () => [] }, join }));
  }

  #fieldAt(collection: string, path: Path) {
    return fieldBelow(rootOf(this.#api.definitions.get(collection)), withoutMembers(path));
  }

  #hasAll(collection: string, path: Path, id: Value, evidence: Evidence): boolean {
    // A list of ids may have the null of an empty reference, which is no document's `_id`.
    if (typeof id !== 'string') return isIdPath(path);
    // A global id is first tried as an `_id`, which must not send every operation of Relay to the server.
    if (isIdPath(path))
      return evidence.slot(collection, id) !== undefined || decodeGlobalId(id)?.collection === collection;
    const to = referenceIn(this.#fieldAt(collection, path))?.to;
    return to !== undefined && (isGenerated(evidence.slot(to, id)) || decodeGlobalId(id)?.collection === to);
  }

  /** The server has chosen the rows of a scope by the confirmed targets, whatever the outbox does to these. */
  #passes(test: Filter, id: Value | undefined, evidence: Evidence): boolean | undefined {
    const target = this.#targets.get(test);
    if (target === undefined) return undefined;
    if (typeof id !== 'string') return false;
    const { collection, filter } = target;
    const row = evidence.confirmed(collection, id) ?? (randomId.test(id) && evidence.slot(collection, id));
    return row ? filter === undefined || this.#holds(filter, row, evidence) : undefined;
  }

  /** Undefined if that depends on documents that the device lacks. */
  #holds(filter: Filter, row: Row, evidence: Evidence): boolean | undefined {
    if (filter.kind === 'passes') return this.#passes(filter, fieldReader(filter.path)(row), evidence);
    if (filter.kind === 'not') {
      const holds = this.#holds(filter.filter, row, evidence);
      return holds === undefined ? undefined : !holds;
    }
    if (!('filters' in filter)) return predicateOf(filter)(row);
    const [outcomes, deciding] = [filter.filters.map((part) => this.#holds(part, row, evidence)), filter.kind === 'or'];
    if (outcomes.includes(deciding)) return deciding;
    return outcomes.includes(undefined) ? undefined : !deciding;
  }
}
