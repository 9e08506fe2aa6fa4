/** Records what the execution of an event reads, by the place in the response for which it is read (L64). */

import type { GraphQLResolveInfo } from 'graphql';
import { type Read, type ReadName, type Recorder, RecordingReader } from '../access/live/recording-reader.ts';
import type { Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { memoized } from '../common/memoized.ts';
import type { MaybePromise } from '../replica/environment/turns.ts';
import type { View } from '../replica/view.ts';
import type { Context } from './context.ts';
import type { PersonalUse } from './personal-use.ts';
import { RequestMemory } from './request-memory.ts';

export type ResponsePath = GraphQLResolveInfo['path'];

/** The `extensions` of a field that may read documents besides its own. Its resolver must read through `contextAt`. */
export const readsOthers = { readsOthers: true } as const;

/** The context through which a field reads other documents, so that a live query learns for which document it does. */
export const contextAt = (context: Context, { path }: GraphQLResolveInfo): Context => context.at?.(path) ?? context;

export interface Outcome {
  readonly errors?: unknown;
}

/** The means to execute one event. */
export interface EventExecution<Result> {
  /** Open until the execution has ended. */
  readonly view: View;
  /** Reads the view. */
  readonly context: Context;
  /** Given if others may get the result. */
  readonly use?: PersonalUse | undefined;
  rightsOf(principal: Principal): Rights;
  run(context: Context, event: unknown): MaybePromise<Result>;
}

interface EarlierReads<Owner> extends Pick<Recorder, 'mayShow' | 'readsAnywhere'> {
  /** Finds a read of an earlier execution. */
  known(name: ReadName, owner: Owner): Read | undefined;
}

export class Recording<Owner, Result extends Outcome> {
  readonly reads = new Map<Owner, Map<string, Read>>();
  /** An execution with errors may have left out fields. */
  hasFailed = false;
  readonly #execution: EventExecution<Result>;
  readonly #earlier: EarlierReads<Owner>;
  readonly #byKey = new Map<string, Read>();
  readonly #noted = memoized((context: Context) => this.#execution.use?.of(context) ?? context);

  constructor(execution: EventExecution<Result>, earlier: EarlierReads<Owner>) {
    this.#execution = execution;
    this.#earlier = earlier;
  }

  /** @param ownerAt for whom a field reads (without a path: all other fields) */
  run(event: unknown, ownerAt: (path: ResponsePath | undefined) => Owner): MaybePromise<Result> {
    const base = { ...this.#execution.context, memory: new RequestMemory() };
    let admin: Context | undefined;
    const asAdmin = () => {
      admin ??= base.asAdmin();
      return admin;
    };
    const contexts = new Map<Owner, Context>();
    const at = (path: ResponsePath | undefined): Context => {
      const owner = ownerAt(path);
      return contexts.getOrInsertComputed(owner, () => this.#recorded(base, asAdmin, this.#recorderOf(owner), at));
    };
    const noted = (result: Result) => {
      this.hasFailed ||= result.errors !== undefined;
      return result;
    };
    const result = this.#execution.run(at(undefined), event);
    return result instanceof Promise ? result.then(noted) : noted(result);
  }

  #recorded(context: Context, asAdmin: () => Context, recorder: Recorder, at?: Context['at']): Context {
    const { principal, reader } = context;
    const { view, rightsOf, use } = this.#execution;
    const noted = this.#noted(context);
    const recording = new RecordingReader(view, rightsOf(principal), principal.subject, reader, recorder);
    // Each member by itself, as a spread takes several times as long, and each document of a result has a context.
    return {
      principal: noted.principal,
      replica: noted.replica,
      definitions: context.definitions,
      attachments: context.attachments,
      turns: context.turns,
      memory: context.memory,
      transaction: context.transaction,
      isDryRun: context.isDryRun,
      inspection: context.inspection,
      warnings: context.warnings,
      ofPlugins: context.ofPlugins,
      countReport: context.countReport,
      at,
      reader: use?.ofRecording(recording) ?? recording,
      asAdmin: () => this.#recorded(asAdmin(), asAdmin, recorder),
    };
  }

  #recorderOf(owner: Owner): Recorder {
    const reads = this.reads.getOrInsertComputed(owner, () => new Map());
    return {
      mayShow: this.#earlier.mayShow,
      readsAnywhere: this.#earlier.readsAnywhere,
      known: (name) => this.#byKey.get(name.key) ?? this.#earlier.known(name, owner),
      record: (read) => {
        reads.set(read.key, read);
        if (!read.found.isPartial) this.#byKey.set(read.key, read);
      },
    };
  }
}
