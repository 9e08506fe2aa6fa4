/**
 * Runs the typed GraphQL API over the rows of a device. It answers as the server would, with the server's own
 * resolvers, or reports that it cannot. It is synchronous, and has no clock, storage or network. Only the server
 * enforces access rules, unique keys, preconditions and `beforeCommit`, so a queued mutation's effect is provisional.
 *
 * The engine cannot check these assumptions, and may differ from the server if one is false:
 * - An upsert of an `_id` that the device lacks creates the document. If that id is a UUID or comes from `newId()`, no
 *   document at the server references it yet.
 * - A queued removal does not cascade to the document at a window's edge.
 * - No two documents share the values of a unique key.
 * - No stored `_id` or reference has the form of a global id.
 * - The server stores each object of a row as a map, so an upsert changes only the keys that it gives.
 */
import type { DocumentNode, FormattedExecutionResult, GraphQLError } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import { memberAt } from '../../definitions/required.ts';
import { serverFieldsOf } from '../../definitions/server-fields.ts';
import { fieldAt } from '../../definitions/values.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { ConflictShape } from '../../resolvers/document.ts';
import { decodeGlobalId } from '../../resolvers/global-ids.ts';
import type { Manifest } from '../../resolvers/manifest.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import { type Api, apiOf } from './api.ts';
import { bindResolvers } from './bindings.ts';
import { Coverage, type Evidence } from './coverage.ts';
import { bindCustomFields } from './custom-fields.ts';
import type { OptimisticFunctions as Functions } from './custom-mutations.ts';
import type {
  EngineUpdate,
  Footprint,
  LoadedScope,
  LocalAnswer,
  LocalEngine,
  LocalRequest,
  QueuedOperation,
  RowUpdate,
  StepRunner,
  Trial,
} from './engine-types.ts';
import type { EngineExtension } from './extension.ts';
import { footprintOf, namedIn } from './footprint.ts';
import { ByDocument } from './keyed.ts';
import { LastTrial } from './last-trial.ts';
import { Layer, type Version } from './layer.ts';
import { MutationRun } from './mutation.ts';
import type { Need } from './needs/needs.ts';
import type { Survey, surveyOf } from './needs/survey.ts';
import { Paused } from './pace.ts';
import { Plan, planOf } from './plan.ts';
import type { Ground } from './reader.ts';
import { Changes, type IdRead, Reads } from './reads.ts';
import { needsServer, notSynced, sameJson } from './results.ts';
import { ConfirmedRow } from './row.ts';
import type { PageResolvers } from './schema.ts';
import { type Effect, Store } from './store.ts';
import { Watch } from './watch.ts';
import { Watches, type WatchSource } from './watches.ts';
import { changedEdges } from './window.ts';

export type OptimisticFunctions = Functions;

/** Views that no watch reads are not worth following more changes at once. */
const manyChanges = 100;

/** Engines of one manifest share it, so that their watches keep their plans. */
const boundApis = new WeakMap<Manifest, Api>();
const extendedApis = new WeakSet<Api>();

function boundApiOf(manifest: Manifest, resolvers: PageResolvers | undefined): Api {
  const known = boundApis.get(manifest);
  if (known && known.resolvers === resolvers) return known;
  const api = apiOf(manifest, resolvers);
  bindResolvers(api);
  bindCustomFields(api);
  boundApis.set(manifest, api);
  return api;
}

/** All that coverage depends on, but for the place of an edge. */
const outlineOf = ({ key, collection, where, orderBy, first, edge }: LoadedScope) => [
  key,
  collection,
  where,
  orderBy,
  first,
  !edge,
];

const declaredOutlineOf = (scopes: readonly LoadedScope[]) => scopes.filter((one) => !one.isDerived).map(outlineOf);

/** The former scopes that have gone or changed. An answer may have relied on them. */
function lostScopes(former: readonly LoadedScope[], scopes: readonly LoadedScope[]): readonly LoadedScope[] {
  const outlines = new Map(scopes.map((scope, place) => [scope.key ?? place, outlineOf(scope)]));
  return former.filter((scope, place) => !sameJson(outlineOf(scope), outlines.get(scope.key ?? place)));
}

/** A survey's first run may scan for so many steps. */
const surveySteps = 16;

export class Engine implements LocalEngine {
  readonly #optimistic: OptimisticFunctions;
  readonly #store = new Store((operation, over) => this.#replay(operation, over));
  readonly #source: WatchSource = {
    store: this.#store,
    ground: () => this.#ground,
    planOf: (request) => this.#planOf(request),
  };
  /** Undefined until `extend`. */
  #faultsOf: ((document: DocumentNode) => readonly GraphQLError[]) | undefined;
  #replacedValuesOf: EngineExtension['replacedValuesOf'] | undefined;
  #watches = new Watches(this.#source);
  #scopes: readonly LoadedScope[] = [];
  #ground: Ground;
  /** Undefined once the rows or the scopes have changed. */
  #lastTrial: LastTrial | undefined;
  /** Those since `takeChanges`. They touch all until its first call, and so cost nothing without `autoSync`. */
  #changes = new Changes();
  readonly #confirmed: Evidence = {
    confirmed: (collection, id) => this.#store.confirmed(collection, id),
    slot: (collection, id) => this.#store.confirmed(collection, id),
  };

  constructor(manifest: Manifest, optimistic: OptimisticFunctions = {}, resolvers?: PageResolvers) {
    const api = boundApiOf(manifest, resolvers);
    this.#optimistic = optimistic;
    this.#ground = { api, coverage: new Coverage(api, []), version: this.#store };
    this.#changes.touchAll();
  }

  get isExtended(): boolean {
    return this.#faultsOf !== undefined;
  }

  /** Adds the code of the second chunk, and notifies the watches whose answers it changes. */
  extend({ bindAggregates, errorsIn, replacedValuesOf }: EngineExtension): this {
    if (this.isExtended) return this;
    const { api } = this.#ground;
    if (!extendedApis.has(api)) bindAggregates(api);
    extendedApis.add(api);
    this.#faultsOf = memoized((document: DocumentNode) => errorsIn(document, api));
    this.#replacedValuesOf = replacedValuesOf;
    this.#watches.planAgain();
    return this;
  }

  update(update: EngineUpdate): void {
    const [former, { scopes = former }] = [this.#scopes, update];
    const hasOtherScopes = scopes !== former && !sameJson(scopes.map(outlineOf), former.map(outlineOf));
    if (hasOtherScopes) this.#ground = { ...this.#ground, coverage: new Coverage(this.#ground.api, scopes) };
    this.#scopes = scopes;
    const rows = [...(update.rows ?? []), ...changedEdges(former, scopes)];
    if (rows.length > manyChanges) this.#store.dropIdleViews(this.#watches.reads());
    if (hasOtherScopes || rows.length > 0) this.#lastTrial = undefined;
    const changes = this.#store.update({ ...update, rows }, hasOtherScopes);
    this.#lastTrial = undefined;
    this.#changes.addAll(changes);
    if (hasOtherScopes && !sameJson(declaredOutlineOf(scopes), declaredOutlineOf(former))) this.#changes.touchAll();
    if (hasOtherScopes) {
      for (const { collection } of lostScopes(former, scopes)) changes.touchCollection(collection);
      this.#watches.noticeScopes();
    }
    if (hasOtherScopes || !changes.isEmpty) this.#watches.show(changes);
  }

  /** Call it before the first query. */
  useFileUrls(urlOf: Ground['urlOf']): void {
    this.#ground = { ...this.#ground, urlOf };
  }

  /** Runs the watches again that show these files, whose URLs have changed. */
  showFiles(ids: readonly string[]): void {
    const changes = new Changes();
    for (const id of ids) changes.add(attachmentsCollection, id);
    if (!changes.isEmpty) this.#watches.show(changes);
  }

  watchedReads(): Iterable<Reads> {
    return this.#watches.reads();
  }

  /**
   * Returns the changes since the last call that may alter which rows queries need. Changes of derived scopes are left
   * out.
   */
  takeChanges(): Changes {
    const changes = this.#changes;
    this.#changes = new Changes();
    return changes;
  }

  /**
   * Finds which rows a query needs, as of the version at the last step.
   * @param documents further rows that the query needs
   * @param run the survey's code, which is in the second chunk
   */
  *survey(request: LocalRequest, documents: readonly IdRead[], run: typeof surveyOf): Steps<Survey> {
    this.#store.sweep(this.#watches.reads());
    for (let steps = surveySteps; ; steps *= 2) {
      // A plan remembers its filters, but each run must see them made.
      const plan = this.#planOf(request);
      if (!(plan instanceof Plan)) return { ...run(this.#ground, undefined, documents), errors: plan.errors };
      // A survey shows nothing, so it loads no file.
      const ground = { ...this.#ground, urlOf: () => '' };
      const outcome = this.#store.pace.within(steps, () => run(ground, plan, documents));
      if (!(outcome instanceof Paused)) return outcome;
      try {
        yield* outcome.rest;
      } catch {
        // The next run meets the same error, and goes on past it.
        steps = Number.POSITIVE_INFINITY;
      }
    }
  }

  /** The times in a row's fields that the server sets to `now`, in milliseconds since 1970. */
  stampsOf([collection, , row]: RowUpdate): readonly number[] {
    const definition = this.#ground.api.definitions.get(collection);
    if (!definition || !row) return [];
    return serverFieldsOf(definition).flatMap(({ source, path }) => {
      const stamp = source.kind === 'now' && memberAt(row.value, path);
      return typeof stamp === 'string' ? [Date.parse(stamp)] : [];
    });
  }

  hasConfirmed({ collection, id }: IdRead): boolean {
    return Boolean(this.#store.confirmed(collection, id));
  }

  /** The rows that the queued mutations read. They must stay on the device, because replays need them. */
  rowsOfOutbox(): readonly IdRead[] {
    return this.#store.rowsOfOutbox();
  }

  /** The members of derived scopes that a confirmed row matches. */
  membersWith({ collection, id }: IdRead): readonly Need[] {
    const row = this.#store.confirmed(collection, id);
    return row ? this.#ground.coverage.membersWith(row, this.#confirmed) : [];
  }

  /** Builds the indexes and sorted lists that another engine's watches need, so that `succeed` is quick. */
  rehearse(former: Engine): Steps<void> {
    return this.#watches.rehearse(former.#watches);
  }

  /** Takes over the watches of the engine that this one replaces, and notifies those whose answers change. */
  succeed(former: Engine): void {
    this.#watches = former.#watches;
    this.#watches.moveTo(this.#source);
  }

  get api(): Api {
    return this.#ground.api;
  }

  query(request: LocalRequest): LocalAnswer {
    this.#store.sweep(this.#watches.reads());
    return new Watch(this.#planOf(request), request).answer(this.#ground);
  }

  attempt(operation: QueuedOperation): Trial {
    const run = this.#runOf(operation, this.#store);
    if (!(run instanceof MutationRun)) return { kind: 'direct', result: run };
    const tried = run.trial();
    const hasSucceeded = tried.kind === 'answered' && tried.result.errors === undefined;
    this.#lastTrial = hasSucceeded ? new LastTrial(operation, tried, run.effect()) : undefined;
    const replaced = this.#replacedValuesOf?.(run.replaced, this.#store);
    // The device cannot tell which rows a filter or a cascade reaches if it lacks some of them.
    const isBlind = tried.kind === 'uncovered' && this.lenientKeysOf(operation).length > 0;
    const trial: Trial = { ...tried, ...(isBlind && { isOpenEnded: true }), ...(replaced?.[0] && { replaced }) };
    const basedOn = this.#store.hiderOf(run.replaced)?.basedOn;
    return basedOn === undefined ? trial : { ...trial, basedOn };
  }

  /** @param given a global id, or an `_id` that only one collection has */
  conflictsOf(given: string): readonly ConflictShape[] | undefined {
    const global = decodeGlobalId(given);
    const found = this.#ground.api.definitions.collections.flatMap(({ name, fields }) => {
      const row = this.#store.rows(name).get(name === global?.collection ? global.id : given);
      return row ? [row.conflicts?.filter(({ field }) => fieldAt(fields, field))] : [];
    });
    return found.length === 1 ? found[0] : undefined;
  }

  hasEffect(operation: QueuedOperation): boolean {
    let hasWrites = false;
    this.#replay(operation, this.#store).writes.each((collection) => {
      // A run writes the records of its files, even if its resolver then cannot store them in a document.
      if (collection !== attachmentsCollection) hasWrites = true;
    });
    return hasWrites;
  }

  footprintOf(operation: QueuedOperation): Footprint | undefined {
    const run = this.#runOf(operation, this.#store);
    if (!(run instanceof MutationRun)) return undefined;
    const { writes, isWhole } = run.touched();
    return isWhole ? footprintOf(this.#ground, writes, run.isCustom, run.replaced) : undefined;
  }

  namedBy(operation: QueuedOperation): readonly string[] {
    const run = this.#runOf(operation, this.#store);
    return run instanceof MutationRun ? namedIn(this.#ground, run.touched().writes) : [];
  }

  lenientKeysOf(request: LocalRequest): readonly string[] {
    const plan = this.#planOf(request);
    if (!(plan instanceof Plan)) return [];
    const { collections } = this.#ground.api.definitions;
    const { renamed } = this.#ground.api.manifest;
    const lenient = collections.flatMap(({ type, names }) => [
      renamed?.[`Mutation.remove${type}`] ?? `remove${type}`,
      names.removeMany,
      names.updateMany,
    ]);
    return plan.fields.filter(({ name }) => lenient.includes(name)).map(({ key }) => key);
  }

  matcherOf({ collection, where }: LoadedScope): (row: SyncRow) => boolean {
    const coverage = new Coverage(this.#ground.api, [{ collection, where }]);
    return (synced) => {
      const row = new ConfirmedRow(collection, String(synced.value._id), synced);
      return coverage.declaresRow(row, this.#confirmed) || coverage.membersWith(row, this.#confirmed).length > 0;
    };
  }

  watch(request: LocalRequest, listener: (answer: LocalAnswer) => void, run: StepRunner = atOnce): () => void {
    return this.#watches.open(request, listener, run);
  }

  #planOf(request: LocalRequest): Plan | FormattedExecutionResult {
    try {
      return planOf(this.#ground.api.schema, request, this.#faultsOf?.(request.document) ?? []);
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
    const isOverShownRows = !(over instanceof Layer) || over.writes.isEmpty;
    const known = isOverShownRows ? this.#lastTrial?.effectOf(operation) : undefined;
    if (known) return known;
    const run = this.#runOf(operation, over);
    return run instanceof MutationRun ? run.replay() : { reads: new Reads(), writes: new ByDocument() };
  }
}
