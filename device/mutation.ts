/** One run of a mutation, as a trial or as a replay. */
import type { FormattedExecutionResult } from 'graphql';
import { asError } from '../common/as-error.ts';
import { handled } from '../common/handled.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkDocumentCount, type FilterOfMany, type RequestOfMany } from '../replica/transaction.ts';
import { attachmentsCollection } from '../replica/values/collections.ts';
import { withDoubles } from '../replica/values/long-number.ts';
import { DeviceOperation, type NewId } from '../resolvers/device-operation.ts';
import type { SharedContext, SharedReader, SharedTransaction, SharedWriter } from '../resolvers/shared-context.ts';
import { writerIn } from '../resolvers/typed/resolver-writer.ts';
import type { Payload } from './bindings.ts';
import type { QueuedOperation, Trial, Variables } from './engine-types.ts';
import { Execution, errorAt, isRefusal } from './execution.ts';
import { keyOf } from './footprint.ts';
import { ByDocument } from './keyed.ts';
import type { Plan, SelectedField } from './plan.ts';
import type { Ground } from './reader.ts';
import { needsServer, notSynced, plainError } from './results.ts';
import { ConfirmedRow, type Slot } from './row.ts';
import type { Effect, Replaced } from './store.ts';
import { LocalWriter } from './writer.ts';

/** As a method it takes functions that know the types of their arguments and collections. */
type OptimisticFunction = { run(args: Variables, helpers: ReturnType<typeof writerIn>): unknown }['run'];

/** By the name of a custom mutation: what it does on the device. */
export type OptimisticFunctions = Readonly<Record<string, OptimisticFunction | undefined>>;

/** The writer of a device finds no seeded id taken. */
const noOtherId: NewId = () => '';

export class MutationRun implements SharedTransaction {
  readonly #plan: Plan;
  readonly #optimistic: OptimisticFunctions;
  readonly #writer: LocalWriter;
  readonly #device: DeviceOperation;
  readonly #context: SharedContext;
  readonly #matched = new Map<string, readonly string[]>();

  constructor(
    ground: Ground,
    plan: Plan,
    { seed, matched, rows, writtenAt, files = {} }: QueuedOperation,
    optimistic: OptimisticFunctions,
  ) {
    this.#plan = plan;
    this.#optimistic = optimistic;
    this.#writer = new LocalWriter(ground, writtenAt);
    for (const [id, value] of Object.entries(files))
      this.#writer.writes.in(attachmentsCollection).set(id, new ConfirmedRow(attachmentsCollection, id, { value }));
    this.#device = new DeviceOperation({ seed, matched, rows, subject: ground.api.principal.subject });
    this.#context = { ...this.#writer.context, transaction: this, device: this.#device };
  }

  get isCustom(): boolean {
    return this.#plan.fields.some(({ resolve }) => resolve === undefined);
  }

  get replaced(): readonly Replaced[] {
    return this.#writer.replaced;
  }

  trial(): Trial {
    const direct = this.#plan.fields.find(({ name, resolve }) => !resolve && !Object.hasOwn(this.#optimistic, name));
    if (direct) return { kind: 'direct', result: notSynced(needsServer(`the field ${direct.name}`)) };
    const outcome = this.#outcome();
    const creates = this.#writer.created.map(keyOf);
    const { rows } = this.#writer.shownRows;
    return {
      ...outcome,
      ...(rows && { rows }),
      ...(this.#matched.size > 0 && { matched: Object.fromEntries(this.#matched) }),
      ...(creates.length > 0 && { creates }),
    };
  }

  replay(): Effect {
    const writes = new ByDocument<Slot>();
    try {
      for (const field of this.#plan.fields) this.#write(field);
      this.#writer.commit();
      this.#writer.dropGuesses();
      // A copy, as an optimistic function may keep its helpers.
      this.#writer.writes.each((collection, id, slot) => writes.in(collection).set(id, slot));
    } catch {
      // The operation has no effect here. The server decides about it.
    }
    return { reads: this.#writer.reads, writes, replaced: this.replaced };
  }

  /** V23. What it would write, also outside the scopes, and whether the device can tell that this is all. */
  touched(): { readonly writes: ByDocument<Slot>; readonly isWhole: boolean } {
    const { writes } = this.#writer;
    try {
      for (const field of this.#plan.fields) this.#write(field);
    } catch {
      return { writes, isWhole: false };
    }
    return { writes, isWhole: this.#writer.misses === 0 };
  }

  requestInSteps<Result>(run: (writer: SharedWriter, newId: NewId) => Steps<Result>): Steps<Result> {
    return run(this.#writer, noOtherId);
  }

  *requestMany<Item extends StoredDocument | string>(
    collection: string,
    filterIn: FilterOfMany<SharedReader>,
    run: RequestOfMany<Item, SharedWriter>,
  ): Steps<readonly Item[]> {
    const writer = this.#writer;
    const filter = yield* writer.visibleFilter(collection, yield* filterIn(writer, undefined));
    // A matched row that has left the device needs no write here.
    if (this.#device.matched === undefined) writer.cover(collection, filter);
    const ids = writer.present(collection, filter).map(({ id }) => id);
    checkDocumentCount(ids.length);
    this.#matched.set(this.#device.responseKey, ids);
    return yield* run(writer, ids);
  }

  #outcome(): Trial {
    const data = {};
    let unanswered: FormattedExecutionResult | undefined;
    let running: SelectedField | undefined;
    const decided = (result: FormattedExecutionResult): Trial => ({
      kind:
        unanswered || (this.#writer.dropGuesses() && this.#plan.fields.some(({ resolve }) => resolve))
          ? 'uncovered'
          : 'answered',
      result,
    });
    try {
      for (running of this.#plan.fields) {
        const shown = this.#shown(running, this.#write(running));
        if (shown.data === undefined) unanswered ??= shown;
        else if (shown.errors) return decided({ data: null, errors: shown.errors });
        Object.assign(data, shown.data);
      }
      running = undefined;
      this.#writer.commit();
      return decided(unanswered ?? { data });
    } catch (error) {
      const isOwn = running !== undefined && running.resolve === undefined;
      if (!isOwn && !isRefusal(error)) return { kind: 'uncovered', result: notSynced(error) };
      return decided({
        data: null,
        errors: [running ? errorAt(asError(error), running, [running.key]) : plainError(asError(error))],
      });
    }
  }

  /** The result of one root field; without `data` if only the server knows it. */
  #shown(field: SelectedField, value: unknown): FormattedExecutionResult {
    let result: FormattedExecutionResult;
    try {
      result = new Execution(this.#writer).run([this.#plan.planned({ ...field, resolve: () => value })]);
    } catch (error) {
      result = notSynced(error);
    }
    return result.errors && !field.resolve ? { data: { [field.key]: null } } : result;
  }

  #write({ key, name, args, info, resolve }: SelectedField): unknown {
    this.#device.enter(key);
    if (resolve === undefined) return this.#writeOptimistically(name, args);
    const written = resolve(undefined, args, this.#context, info);
    return name === '__typename' ? written : ({ written, clientMutationId: args.clientMutationId } satisfies Payload);
  }

  /** Has no effect, and returns nothing, if the function needs what the device lacks. */
  #writeOptimistically(name: string, args: Variables): unknown {
    const writer = this.#writer;
    const { misses } = writer;
    const { definitions } = this.#context;
    const get = (collection: string) => definitions.get(collection) ?? writer.miss(needsServer(collection));
    const context = { ...this.#context, definitions: { ...definitions, get } };
    const run = this.#device.seeding((_: SharedWriter, newId) => {
      const value = this.#optimistic[name]?.(Object(withDoubles(args)), writerIn(context, writer, newId));
      if (value instanceof Promise) void handled(value);
      if (writer.misses > misses) throw needsServer(name);
      return value instanceof Promise ? undefined : value;
    });
    try {
      return writer.atomically(() => run(writer, noOtherId));
    } catch (error) {
      if (writer.misses === misses) throw error;
      return undefined;
    }
  }
}
