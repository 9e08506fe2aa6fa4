/** One run of a mutation, as a trial or as a replay. */
import type { FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import type { Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { checkDocumentCount, type FilterOfMany, type RequestOfMany } from '../../replica/transaction.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { withDoubles } from '../../replica/values/long-number.ts';
import { DeviceOperation, type NewId } from '../../resolvers/device-operation.ts';
import type { SharedContext, SharedReader, SharedTransaction, SharedWriter } from '../../resolvers/shared-context.ts';
import { adopted } from '../../resolvers/typed/app-objects.ts';
import { writeTools } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import { AppCall, ResolverFailedError, reportFailures } from './app-code.ts';
import type { Payload } from './bindings.ts';
import { guessing } from './custom-fields.ts';
import { type CustomMutation, customMutation, type OptimisticFunctions } from './custom-mutations.ts';
import type { QueuedOperation, Trial } from './engine-types.ts';
import { Execution, errorAt, isRefusal } from './execution.ts';
import { keyOf } from './footprint.ts';
import { ByDocument } from './keyed.ts';
import type { Plan, SelectedField } from './plan.ts';
import type { Ground } from './reader.ts';
import { Reads } from './reads.ts';
import { holeError, NotSyncedError, needsServer, notSynced, plainError } from './results.ts';
import { ConfirmedRow, type Slot } from './row.ts';
import { RowNumbers } from './row-numbers.ts';
import { EffectNotes } from './shown-effects.ts';
import type { Effect, Replaced } from './store.ts';
import { LocalWriter } from './writer.ts';

/** The writer of a device finds no seeded id taken. */
const noOtherId: NewId = () => '';

export class MutationRun implements SharedTransaction {
  readonly #plan: Plan;
  readonly #api: Api;
  /** By the root fields that the app's own code runs. */
  readonly #custom = new Map<SelectedField, CustomMutation>();
  readonly #writer: LocalWriter;
  readonly #numbers: RowNumbers;
  readonly #device: DeviceOperation;
  readonly #effects: EffectNotes;
  readonly #context: SharedContext;
  readonly #matched = new Map<string, readonly string[]>();
  /** The nulls in the result whose values only the server knows. */
  readonly #holes: GraphQLFormattedError[] = [];

  constructor(
    ground: Ground,
    plan: Plan,
    { seed, matched, rows, numbers, writtenAt, files = {} }: QueuedOperation,
    optimistic: OptimisticFunctions,
  ) {
    this.#plan = plan;
    this.#api = ground.api;
    for (const field of plan.fields) {
      const custom = field.resolve ? undefined : customMutation(ground.api, optimistic, field.name);
      if (custom) this.#custom.set(field, custom);
    }
    this.#numbers = new RowNumbers(ground.api.manifest, numbers);
    this.#writer = new LocalWriter(ground, writtenAt, this.#numbers);
    for (const [id, value] of Object.entries(files))
      this.#writer.writes.in(attachmentsCollection).set(id, new ConfirmedRow(attachmentsCollection, id, { value }));
    this.#effects = new EffectNotes(ground, writtenAt);
    const { subject } = ground.api.principal;
    this.#device = new DeviceOperation({ seed, matched, rows, subject, observer: this.#effects });
    this.#context = { ...this.#writer.context, transaction: this, device: this.#device };
  }

  get isCustom(): boolean {
    return this.#plan.fields.some(({ resolve }) => resolve === undefined);
  }

  get replaced(): readonly Replaced[] {
    return this.#writer.replaced;
  }

  trial(): Trial {
    const direct = this.#plan.fields.find((field) => !field.resolve && !this.#custom.has(field));
    if (direct) return { kind: 'direct', result: notSynced(needsServer(`the field ${direct.name}`)) };
    const outcome = this.#outcome();
    const creates = this.#writer.created.map(keyOf);
    const { rows } = this.#writer.shownRows;
    // The user has seen no effect of a mutation that fails on the device.
    const effects = outcome.result.errors ? undefined : this.#effects.list(this.#writer.writes);
    return {
      ...outcome,
      ...(rows && { rows }),
      ...(effects && { effects }),
      ...this.#numbers.report(outcome),
      ...(this.#matched.size > 0 && { matched: Object.fromEntries(this.#matched) }),
      ...(creates.length > 0 && { creates }),
      ...(this.#isOpenEnded(outcome) && { isOpenEnded: true }),
    };
  }

  replay(): Effect {
    try {
      for (const field of this.#plan.fields) this.#write(field);
      this.#writer.commit();
      this.#writer.dropGuesses();
      return this.effect();
    } catch {
      // The operation has no effect here. The server decides about it.
      return { ...this.effect(), writes: new ByDocument() };
    }
  }

  /** Of a run that has succeeded. */
  effect(): Effect {
    // A copy, as a resolver may keep its tools.
    const writes = new ByDocument<Slot>();
    this.#writer.writes.each((collection, id, slot) => writes.in(collection).set(id, slot));
    return { reads: this.#writer.reads, writes, replaced: this.replaced };
  }

  /** What the mutation would write, also outside the scopes, and whether the device can tell that this is all. */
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

  #isOpenEnded({ kind }: Trial): boolean {
    const hasGuess = [...this.#custom.values()].some(({ isGuess }) => isGuess);
    const isCutShort = kind === 'uncovered' && this.#custom.size > 0;
    return hasGuess || isCutShort || this.#writer.mayCascade;
  }

  #outcome(): Trial {
    const data = {};
    let running: SelectedField | undefined;
    const decided = (result: FormattedExecutionResult): Trial => {
      const isExact = this.#plan.fields.some((field) => !this.#custom.get(field)?.isGuess);
      const isUncovered = (this.#writer.dropGuesses() && isExact) || this.#holes.length > 0;
      const tellsHoles = this.#holes.length > 0 && !result.errors;
      return { kind: isUncovered ? 'uncovered' : 'answered', result, ...(tellsHoles && { holes: this.#holes }) };
    };
    try {
      for (running of this.#plan.fields) {
        const shown = this.#shown(running, this.#write(running));
        if (shown.errors) return decided({ data: null, errors: shown.errors });
        Object.assign(data, shown.data);
      }
      running = undefined;
      this.#writer.commit();
      return decided({ data });
    } catch (error) {
      if (error instanceof ResolverFailedError) error.report();
      else if (!isRefusal(error)) return { kind: 'uncovered', result: notSynced(error) };
      return decided({ data: null, errors: [running ? errorAt(error, running, [running.key]) : plainError(error)] });
    }
  }

  /** The result of one root field. What only the server can tell is null, and is noted as a hole. */
  #shown(field: SelectedField, value: unknown): FormattedExecutionResult {
    const custom = this.#custom.get(field);
    const nothing = { data: { [field.key]: null } };
    if (custom?.isGuess && value == null) return nothing;
    if (custom?.isGuess) guessing.add(this.#writer.context);
    // The writes do not depend on what the selection reads.
    const { reads } = this.#writer;
    this.#writer.reads = new Reads();
    try {
      if (value instanceof NotSyncedError) throw value;
      const result = this.#executed(field, value);
      if (result.errors && custom?.isGuess) throw needsServer(`the result of ${field.name}`);
      return result;
    } catch (error) {
      const { errors = [] } = notSynced(error);
      this.#holes.push(...errors.map((one) => ({ ...one, path: [field.key] })));
      return nothing;
    } finally {
      guessing.delete(this.#writer.context);
      this.#writer.reads = reads;
    }
  }

  #executed(field: SelectedField, value: unknown): FormattedExecutionResult {
    const execution = new Execution(this.#writer);
    execution.holes = [];
    const resolve = () => (this.#custom.has(field) ? adopted(value, field.type, this.#writer.context) : value);
    const result = execution.run([this.#plan.planned({ ...field, resolve })]);
    reportFailures(execution.holes);
    for (const { reason, path, isNonNull } of execution.holes) this.#holes.push(holeError(reason, path, isNonNull));
    return result;
  }

  #write(field: SelectedField): unknown {
    const { key, name, args, info, resolve } = field;
    this.#device.enter(key);
    this.#numbers.isCustom = resolve === undefined;
    this.#writer.isOptimistic = this.#custom.get(field)?.isGuess ?? false;
    if (resolve === undefined) return this.#writeCustom(field);
    const written = resolve(undefined, args, this.#context, info);
    return name === '__typename' ? written : ({ written, clientMutationId: args.clientMutationId } satisfies Payload);
  }

  /** Has no effect, and returns a NotSyncedError, if the resolver needs what the device lacks. */
  #writeCustom(field: SelectedField): unknown {
    const writer = this.#writer;
    this.#effects.enter(field.key, writer.isOptimistic);
    const resolve = (tools: object) => this.#custom.get(field)?.resolve(undefined, withDoubles(field.args), tools);
    const run = this.#device.seeding((_: SharedWriter, newId) =>
      new AppCall(this.#api, writer).run(`Mutation.${field.name}`, writeTools(this.#context, writer, newId), resolve),
    );
    try {
      return writer.atomically(() => run(writer, noOtherId));
    } catch (error) {
      if (!(error instanceof NotSyncedError) || error instanceof ResolverFailedError) throw error;
      writer.misses += 1;
      return error;
    }
  }
}
