/** Records what the execution of an event reads, by the place in the response for which it is read (L64). */
import type { GraphQLResolveInfo } from 'graphql';
import type { Principal } from '../access/principal.ts';
import { type Read, type Recorder, RecordingReader } from '../access/live/recording-reader.ts';
import type { Rights } from '../access/rights.ts';
import type { MaybePromise } from '../replica/environment/turns.ts';
import type { View } from '../replica/view.ts';
import type { Context } from './context.ts';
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
  rightsOf(principal: Principal): Rights;
  run(context: Context, event: unknown): MaybePromise<Result>;
}

export class Recording<Owner, Result extends Outcome> {
  readonly reads = new Map<Owner, Map<string, Read>>();
  /** An execution with errors may have left out fields. */
  hasFailed = false;
  readonly #execution: EventExecution<Result>;
  readonly #known: Recorder['known'];
  readonly #byKey = new Map<string, Read>();

  /** @param known finds reads of earlier executions @param owners are in `reads`, even if nothing is read for them */
  constructor(execution: EventExecution<Result>, known: Recorder['known'], owners: readonly Owner[]) {
    this.#execution = execution;
    this.#known = (key) => this.#byKey.get(key) ?? known(key);
    for (const owner of owners) this.reads.set(owner, new Map());
  }

  /** @param ownerAt for whom a field reads (without a path: all other fields); undefined if that needs no watching */
  run(event: unknown, ownerAt: (path: ResponsePath | undefined) => Owner | undefined): MaybePromise<Result> {
    const base = { ...this.#execution.context, memory: new RequestMemory() };
    let admin: Context | undefined;
    const asAdmin = () => {
      admin ??= base.asAdmin();
      return admin;
    };
    const contexts = new Map<Owner | undefined, Context>();
    const at = (path: ResponsePath | undefined): Context => {
      const owner = ownerAt(path);
      const context = contexts.get(owner) ?? this.#recorded(base, asAdmin, this.#recorderOf(owner), at);
      contexts.set(owner, context);
      return context;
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
    const { view, rightsOf } = this.#execution;
    // Each member by itself, as a spread takes several times as long, and each document of a result has a context.
    return {
      principal,
      replica: context.replica,
      definitions: context.definitions,
      attachments: context.attachments,
      turns: context.turns,
      memory: context.memory,
      transaction: context.transaction,
      isDryRun: context.isDryRun,
      warnings: context.warnings,
      at,
      reader: new RecordingReader(view, rightsOf(principal), principal.subject, reader, recorder),
      asAdmin: () => this.#recorded(asAdmin(), asAdmin, recorder),
    };
  }

  #recorderOf(owner: Owner | undefined): Recorder {
    const reads = (owner && this.reads.get(owner)) ?? new Map<string, Read>();
    if (owner !== undefined) this.reads.set(owner, reads);
    return {
      known: this.#known,
      record: (read) => {
        reads.set(read.key, read);
        if (!read.found.isPartial) this.#byKey.set(read.key, read);
      },
    };
  }
}
