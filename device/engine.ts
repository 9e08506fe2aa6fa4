/** V10. Runs the typed GraphQL API over the rows of a device. docs/internals/device-engine.md. */
import type { DocumentNode, FormattedExecutionResult } from 'graphql';
import { memoized } from '../common/memoized.ts';
import { atOnce, type Steps } from '../replica/environment/turns.ts';
import type { Manifest } from '../resolvers/manifest.ts';
import type { SyncRow } from '../resolvers/sync/rows.ts';
import { apiOf } from './api.ts';
import { bindResolvers } from './bindings.ts';
import { Coverage } from './coverage.ts';
import type {
  EngineUpdate,
  Footprint,
  LoadedScope,
  LocalAnswer,
  LocalEngine,
  LocalRequest,
  QueuedOperation,
  StepRunner,
  Trial,
} from './engine-types.ts';
import { footprintOf, namedIn } from './footprint.ts';
import { ByDocument } from './keyed.ts';
import type { Version } from './layer.ts';
import { type OptimisticFunctions as Functions, MutationRun } from './mutation.ts';
import { Plan, planOf } from './plan.ts';
import type { Ground } from './reader.ts';
import { Reads } from './reads.ts';
import { needsServer, notSynced, sameJson } from './results.ts';
import { ConfirmedRow } from './row.ts';
import { type Effect, Store } from './store.ts';
import { errorsIn } from './validation.ts';
import { Watch } from './watch.ts';
import { Watches, type WatchSource } from './watches.ts';
import { changedEdges } from './window.ts';

export type OptimisticFunctions = Functions;

/** Views that no watch reads are not worth following more changes at once. */
const manyChanges = 100;

/** Engines of one manifest share it, so that their watches keep their plans. */
const boundApiOf = memoized((manifest: Manifest) => {
  const api = apiOf(manifest);
  bindResolvers(api);
  return api;
});

/** All that coverage depends on, but for the place of an edge. */
const outlineOf = ({ collection, where, orderBy, first, edge }: LoadedScope) => [
  collection,
  where,
  orderBy,
  first,
  !edge,
];

export class Engine implements LocalEngine {
  readonly #optimistic: OptimisticFunctions;
  readonly #store = new Store((operation, over) => this.#replay(operation, over));
  readonly #source: WatchSource = {
    store: this.#store,
    ground: () => this.#ground,
    planOf: (request) => this.#planOf(request),
  };
  readonly #faultsOf = memoized((document: DocumentNode) => errorsIn(document, this.#ground.api));
  #watches = new Watches(this.#source);
  #scopes: readonly LoadedScope[] = [];
  #ground: Ground;

  constructor(manifest: Manifest, optimistic: OptimisticFunctions = {}) {
    const api = boundApiOf(manifest);
    this.#optimistic = optimistic;
    this.#ground = { api, coverage: new Coverage(api, []), version: this.#store };
  }

  update(update: EngineUpdate): void {
    const [former, { scopes = former }] = [this.#scopes, update];
    const hasOtherScopes = scopes !== former && !sameJson(scopes.map(outlineOf), former.map(outlineOf));
    if (hasOtherScopes) this.#ground = { ...this.#ground, coverage: new Coverage(this.#ground.api, scopes) };
    this.#scopes = scopes;
    const rows = [...(update.rows ?? []), ...changedEdges(former, scopes)];
    if (rows.length > manyChanges) this.#store.dropIdleViews(this.#watches.reads());
    const changes = this.#store.update({ ...update, rows }, hasOtherScopes);
    if (!changes.isEmpty) this.#watches.show(changes);
  }

  /** V58. Makes the indexes and views that the watches of another engine need, so that `succeed` is quick. */
  rehearse(former: Engine): Steps<void> {
    return this.#watches.rehearse(former.#watches);
  }

  /** V58. Takes over the watches of an engine that is no longer used, and calls those whose answers change. */
  succeed(former: Engine): void {
    this.#watches = former.#watches;
    this.#watches.moveTo(this.#source);
  }

  query(request: LocalRequest): LocalAnswer {
    this.#store.sweep(this.#watches.reads());
    return new Watch(this.#planOf(request)).answer(this.#ground);
  }

  attempt(operation: QueuedOperation): Trial {
    const run = this.#runOf(operation, this.#store);
    if (!(run instanceof MutationRun)) return { kind: 'direct', result: run };
    const trial = run.trial();
    const basedOn = this.#store.hiderOf(run.replaced)?.basedOn;
    return basedOn === undefined ? trial : { ...trial, basedOn };
  }

  footprintOf(operation: QueuedOperation): Footprint | undefined {
    const run = this.#runOf(operation, this.#store);
    if (!(run instanceof MutationRun)) return undefined;
    const { writes, isWhole } = run.touched();
    return isWhole ? footprintOf(this.#ground, writes, run.isCustom) : undefined;
  }

  namedBy(operation: QueuedOperation): readonly string[] {
    const run = this.#runOf(operation, this.#store);
    return run instanceof MutationRun ? namedIn(this.#ground, run.touched().writes) : [];
  }

  lenientKeysOf(request: LocalRequest): readonly string[] {
    const plan = this.#planOf(request);
    if (!(plan instanceof Plan)) return [];
    const { collections } = this.#ground.api.definitions;
    const lenient = collections.flatMap(({ type, names }) => [`remove${type}`, names.removeMany, names.updateMany]);
    return plan.fields.filter(({ name }) => lenient.includes(name)).map(({ key }) => key);
  }

  matcherOf({ collection, where }: LoadedScope): (row: SyncRow) => boolean {
    const coverage = new Coverage(this.#ground.api, [{ collection, where }]);
    const confirmed = (target: string, id: string) => this.#store.confirmed(target, id);
    const evidence = { confirmed, slot: confirmed };
    return (row) => coverage.mustHold(new ConfirmedRow(collection, String(row.value._id), row), evidence);
  }

  watch(request: LocalRequest, listener: (answer: LocalAnswer) => void, run: StepRunner = atOnce): () => void {
    return this.#watches.open(request, listener, run);
  }

  #planOf(request: LocalRequest): Plan | FormattedExecutionResult {
    try {
      return planOf(this.#ground.api.schema, request, this.#faultsOf(request.document));
    } catch (error) {
      return notSynced(error);
    }
  }

  #runOf(operation: QueuedOperation, version: Version): MutationRun | FormattedExecutionResult {
    const plan = this.#planOf(operation);
    if (!(plan instanceof Plan)) return plan;
    if (plan.root !== 'Mutation') return notSynced(needsServer('this operation'));
    return new MutationRun({ ...this.#ground, version }, plan, operation, this.#optimistic);
  }

  #replay(operation: QueuedOperation, over: Version): Effect {
    const run = this.#runOf(operation, over);
    return run instanceof MutationRun ? run.replay() : { reads: new Reads(), writes: new ByDocument() };
  }
}
