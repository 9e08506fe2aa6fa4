/** One run of a mutation, as a trial or as a replay. */
import type { FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import type { FieldEffects } from '../../access/shown-effects.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { checkDocumentCount, type FilterOfMany, type RequestOfMany } from '../../replica/transaction.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { withDoubles } from '../../replica/values/long-number.ts';
import { DeviceOperation, type NewId } from '../../resolvers/device-operation.ts';
import type { SharedContext, SharedReader, SharedTransaction, SharedWriter } from '../../resolvers/shared-context.ts';
import { adopted } from '../../resolvers/typed/app-objects.ts';
import { type SharedResolver, writeTools } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import { AppCall, ResolverFailedError, reportFailures } from './app-code.ts';
import type { Payload } from './bindings.ts';
import { guessing } from './custom-fields.ts';
import { type OptimisticFunctions, type Step, stepsOf } from './custom-mutations.ts';
import type { QueuedOperation, Trial } from './engine-types.ts';
import { Execution, errorAt, isRefusal } from './execution.ts';
import { keyOf } from './footprint.ts';
import { ByDocument } from './keyed.ts';
import type { Plan } from './plan.ts';
import type { Ground } from './reader.ts';
import { Reads } from './reads.ts';
import { holeError, NotSyncedError, needsServer, notSynced, plainError } from './results.ts';
import { ConfirmedRow, type Slot } from './row.ts';
import { RowNumbers } from './row-numbers.ts';
import { isSecretHeader, type NamedValue, namedValuesIn, secretsIn } from './secrets.ts';
import { EffectNotes } from './shown-effects.ts';
import type { Effect, Replaced } from './store.ts';
import { LocalWriter } from './writer.ts';

/** The writer of a device finds no seeded id taken. */
const noOtherId: NewId = () => '';

const isGuess = ({ work }: Step): boolean => work.kind === 'custom' && work.isGuess;

export class MutationRun implements SharedTransaction {
  readonly #plan: Plan;
  readonly #api: Api;
  readonly #secretHeader: string | undefined;
  readonly #steps: readonly Step[];
  /** The values that the fields within each namespace get as their parent. */
  readonly #parents = new Map<Step | undefined, unknown>([[undefined, undefined]]);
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
    { seed, matched, rows, numbers, writtenAt, files = {}, headers = {} }: QueuedOperation,
    optimistic: OptimisticFunctions,
  ) {
    this.#plan = plan;
    this.#secretHeader = Object.keys(headers).find(isSecretHeader);
    this.#api = ground.api;
    this.#steps = stepsOf(ground.api, optimistic, plan.fields);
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
    const direct = this.#steps.find(({ work }) => work.kind === 'server');
    if (direct) return { kind: 'direct', result: notSynced(needsServer(`the field ${direct.field.name}`)) };
    const outcome = this.#outcome();
    const secret = this.#secretHeader ?? this.#secretBeyondRows()?.name;
    if (secret) return { kind: 'direct', result: notSynced(needsServer(`a mutation with the secret ${secret}`)) };
    const creates = this.#writer.created.map(keyOf);
    const introduces = this.#writer.introduced.map(keyOf);
    const { rows, edited } = this.#writer.shownRows;
    // The user has seen no effect of a mutation that fails on the device.
    const shown = outcome.result.errors ? new ByDocument<Slot>() : this.#writer.writes;
    const effects = this.#effects.list(shown, this.#uncertainFields(outcome));
    return {
      ...outcome,
      ...(rows && { rows }),
      ...(effects && { effects }),
      ...this.#numbers.report(outcome),
      ...(this.#matched.size > 0 && { matched: Object.fromEntries(this.#matched) }),
      ...(creates.length > 0 && { creates }),
      ...(introduces.length > 0 && { introduces }),
      ...(edited.size > 0 && { edits: [...edited] }),
      ...(this.#isOpenEnded(outcome) && { isOpenEnded: true }),
    };
  }

  replay(): Effect {
    try {
      for (const step of this.#reached()) this.#write(step);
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
      for (const step of this.#reached()) this.#write(step);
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

  /**
   * The queue and the list of refusals outlast a sign-out, so a mutation with a password must not enter them. A value
   * that a shared resolver writes into a row is the app's data, which the device stores anyway.
   */
  #secretBeyondRows(): NamedValue | undefined {
    for (const step of this.#steps) {
      const secrets = step.work.kind === 'custom' ? secretsIn(step.field.args) : [];
      const secret = secrets.find(({ value }) => isGuess(step) || !this.#hasWritten(value));
      if (secret) return secret;
    }
    return undefined;
  }

  #hasWritten(value: NamedValue['value']): boolean {
    let isWritten = false;
    this.#writer.writes.each((_collection, _id, row) => {
      isWritten ||= [...namedValuesIn(row?.fields)].some((written) => written.value === value);
    });
    return isWritten;
  }

  /** The custom fields that may have other effects at the server than here. Only it can tell whether they had any. */
  #uncertainFields({ kind }: Trial): readonly (readonly [string, FieldEffects])[] {
    const custom = this.#steps.filter(({ work, isNamespace }) => work.kind === 'custom' && !isNamespace);
    const uncertain = kind === 'uncovered' ? custom : custom.filter(isGuess);
    return uncertain.map((step) => [step.path.join('.'), { isGuess: isGuess(step), rows: [] }]);
  }

  #isOpenEnded({ kind }: Trial): boolean {
    const isCutShort = kind === 'uncovered' && this.#steps.some(({ work }) => work.kind === 'custom');
    return this.#steps.some(isGuess) || isCutShort || this.#writer.mayCascade;
  }

  /** As at the server, nothing runs within a namespace that has no value. */
  *#reached(): Generator<Step> {
    for (const step of this.#steps) if (this.#parents.has(step.outer)) yield step;
  }

  #outcome(): Trial {
    const data = {};
    const holders = new Map<Step | undefined, object>();
    let running: Step | undefined;
    const decided = (result: FormattedExecutionResult): Trial => {
      const isExact = this.#steps.some((step) => !isGuess(step) && !step.isNamespace);
      const isUncovered = (this.#writer.dropGuesses() && isExact) || this.#holes.length > 0;
      const tellsHoles = this.#holes.length > 0 && !result.errors;
      return { kind: isUncovered ? 'uncovered' : 'answered', result, ...(tellsHoles && { holes: this.#holes }) };
    };
    try {
      for (running of this.#reached()) {
        const value = this.#write(running);
        if (this.#parents.has(running)) holders.set(running, {});
        const within = holders.get(running);
        const shown = within ? { data: { [running.field.key]: within } } : this.#shown(running, value);
        if (shown.errors) return decided({ data: null, errors: shown.errors });
        Object.assign(holders.get(running.outer) ?? data, shown.data);
      }
      running = undefined;
      this.#writer.commit();
      return decided({ data });
    } catch (error) {
      if (error instanceof ResolverFailedError) error.report();
      else if (!isRefusal(error)) return { kind: 'uncovered', result: notSynced(error) };
      return decided({
        data: null,
        errors: [running ? errorAt(error, running.field, running.path) : plainError(error)],
      });
    }
  }

  /** The result of one step. What only the server can tell is null, and is noted as a hole. */
  #shown(step: Step, value: unknown): FormattedExecutionResult {
    const nothing = { data: { [step.field.key]: null } };
    if (isGuess(step) && value == null) return nothing;
    if (isGuess(step)) guessing.add(this.#writer.context);
    // The writes do not depend on what the selection reads.
    const { reads } = this.#writer;
    this.#writer.reads = new Reads();
    try {
      if (value instanceof NotSyncedError) throw value;
      const result = this.#executed(step, value);
      if (result.errors && isGuess(step)) throw needsServer(`the result of ${step.field.name}`);
      return result;
    } catch (error) {
      const { errors = [] } = notSynced(error);
      this.#holes.push(...errors.map((one) => ({ ...one, path: step.path })));
      return nothing;
    } finally {
      guessing.delete(this.#writer.context);
      this.#writer.reads = reads;
    }
  }

  #executed({ field, work, outer }: Step, value: unknown): FormattedExecutionResult {
    const { context } = this.#writer;
    const execution = new Execution(this.#writer);
    execution.holes = [];
    const resolve = () => {
      if (work.kind === 'property') return work.resolve(this.#parents.get(outer), field.args, context, field.info);
      return work.kind === 'custom' ? adopted(value, field.type, context) : value;
    };
    const result = execution.run([this.#plan.planned({ ...field, resolve })], outer?.path);
    reportFailures(execution.holes);
    for (const { reason, path, isNonNull } of execution.holes) this.#holes.push(holeError(reason, path, isNonNull));
    return result;
  }

  #write(step: Step): unknown {
    const { field, work, path } = step;
    this.#device.enter(path.join('.'));
    this.#numbers.isCustom = work.kind !== 'generated';
    this.#writer.isOptimistic = isGuess(step);
    if (work.kind === 'generated') {
      const written = work.resolve(undefined, field.args, this.#context, field.info);
      return { written, clientMutationId: field.args.clientMutationId } satisfies Payload;
    }
    const value = work.kind === 'custom' ? this.#writeCustom(step, work.resolve) : undefined;
    if (step.isNamespace && value != null && !(value instanceof NotSyncedError)) this.#parents.set(step, value);
    return value;
  }

  /** Has no effect, and returns a NotSyncedError, if the resolver needs what the device lacks. */
  #writeCustom({ field, type, outer }: Step, own: SharedResolver): unknown {
    const writer = this.#writer;
    this.#effects.enter(this.#device.responseKey, writer.isOptimistic);
    const resolve = (tools: object) => own(this.#parents.get(outer), withDoubles(field.args), tools);
    const run = this.#device.seeding((_: SharedWriter, newId) =>
      new AppCall(this.#api, writer).run(
        `${type}.${field.name}`,
        field.type,
        writeTools(this.#context, writer, newId),
        resolve,
      ),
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
