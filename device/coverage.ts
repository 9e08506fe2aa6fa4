/** V11. Decides whether the device has all documents that a read may find. docs/internals/device-engine.md. */
import { coerceInputValue, isInputType } from 'graphql';
import type { ReadFrom } from '../access/rule-filter.ts';
import { syncLimits } from '../common/limits/devices.ts';
import { memoized } from '../common/memoized.ts';
import { idField } from '../definitions/names.ts';
import { fieldBelow, referenceIn, rootOf } from '../definitions/values.ts';
import { atOnce } from '../replica/environment/turns.ts';
import { fieldReader, isIdPath, storedPath } from '../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../replica/query/filters/filter.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { withoutMembers } from '../replica/query/members.ts';
import type { PageRequest } from '../replica/query/pages/page-request.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Value } from '../replica/values/value.ts';
import { decodeGlobalId } from '../resolvers/global-ids.ts';
import { withOwnMembers } from '../resolvers/inherited-names.ts';
import { isTypedInput, typedFilter, typedOrder } from '../resolvers/typed/filters.ts';
import type { Api } from './api.ts';
import type { LoadedScope } from './engine-types.ts';
import { implies } from './implication.ts';
import { entryOf } from './keyed.ts';
import { NotSyncedError } from './results.ts';
import { isGenerated, type Row, type Slot } from './row.ts';
import { Edge, edges, Window } from './window.ts';

/** Reads rows without asking for coverage. */
export interface Evidence {
  slot(collection: string, id: string): Slot;
  confirmed(collection: string, id: string): Slot;
}

/** The ids of `newId()`, and UUIDs. No document refers to one before its own document exists. */
const randomId = /^(?:[\da-f]{32}|[\da-f-]{36})$/;

const predicateOf = memoized((filter: Filter) => compileFilter(filter));

const edgeOf = (window: Window, order: readonly OrderField[], evidence: Evidence) =>
  new Edge(window, evidence.slot(edges, window.edgeId), order);

export class Coverage {
  readonly #api: Api;
  readonly #whole = new Set<string>();
  readonly #filters = new Map<string, Filter[]>();
  readonly #windows = new Map<string, Window[]>();
  /** What the tests that stand for references ask of their targets. */
  readonly #targets = new Map<Filter, ReadFrom | undefined>();

  constructor(api: Api, scopes: readonly LoadedScope[]) {
    this.#api = api;
    for (const [place, scope] of scopes.entries())
      try {
        this.#add(scope, place);
      } catch {
        // A scope that the manifest cannot read covers only the ids of its rows.
      }
  }

  /** False if no scope would bring the row. */
  mayHold(row: Row, evidence: Evidence): boolean {
    const filters = this.#filters.get(row.collection) ?? [];
    const mayMatch = (filter: Filter | undefined) => !filter || this.#holds(filter, row, evidence) !== false;
    const isWithin = (window: Window) => mayMatch(window.filter) && edgeOf(window, window.order, evidence).follows(row);
    const windows = this.#windows.get(row.collection) ?? [];
    return this.#whole.has(row.collection) || filters.some(mayMatch) || windows.some(isWithin);
  }

  /** Whether a scope without an edge is known to bring the row. */
  mustHold(row: Row, evidence: Evidence): boolean {
    const filters = this.#filters.get(row.collection) ?? [];
    return this.#whole.has(row.collection) || filters.some((filter) => this.#holds(filter, row, evidence));
  }

  /** @param besides counts as a further scope */
  covers(collection: string, filter: Filter | undefined, evidence: Evidence, besides?: Filter): boolean {
    const filters = this.#filters.get(collection) ?? [];
    return (
      this.#whole.has(collection) ||
      implies(filter, besides ? [...filters, besides] : filters, {
        hasAll: (path, value) => typeof value === 'string' && this.#hasAll(collection, path, value, evidence),
        passes: (test, value) => this.#passes(test, value, evidence),
      })
    );
  }

  /** The edges before which the device has all matches of a read. */
  *edgesFor({ collection, filter, order }: PageRequest, evidence: Evidence): Generator<Edge> {
    for (const window of this.#windows.get(collection) ?? []) {
      if (window.sharedWith(order).fields.length === 0) continue;
      if (!window.filter || this.covers(collection, filter, evidence, window.filter))
        yield edgeOf(window, order, evidence);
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

  #add(scope: LoadedScope, place: number): void {
    const { collection, where, orderBy, edge } = scope;
    const { definitions, schema } = this.#api;
    const filters = entryOf(this.#filters, collection, () => []);
    const definition = definitions.get(collection);
    const type = schema.getType(`${definition?.type}Filter`);
    const input = isInputType(type) && coerceInputValue(withOwnMembers(where ?? {}, schema), type);
    if (definition === undefined || !isTypedInput(input)) return;
    const join = (path: Path, target?: ReadFrom): Filter => {
      const test: Filter = { kind: 'passes', path, test: () => false };
      this.#targets.set(test, target);
      return test;
    };
    const filter = atOnce(typedFilter(definition, input, { definitions, reader: { matching: () => [] }, join }));
    if (edge !== undefined) {
      const window = new Window(scope, place, filter, typedOrder(definition, orderBy));
      entryOf(this.#windows, collection, () => []).push(window);
    } else if (filter) filters.push(filter);
    else this.#whole.add(collection);
  }

  #fieldAt(collection: string, path: Path) {
    return fieldBelow(rootOf(this.#api.definitions.get(collection)), withoutMembers(path));
  }

  #hasAll(collection: string, path: Path, id: string, evidence: Evidence): boolean {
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
