/**
 * Calls the app's own resolvers, which may throw anything. A resolver may also catch the error by which a tool reports
 * missing rows or a pause. That error is then thrown again, so a `catch` cannot turn it into a wrong answer.
 */
import { type GraphQLType, getNullableType, isListType } from 'graphql';
import { hiddenMessage, TidelineError } from '../../common/errors.ts';
import type { SharedReader } from '../../resolvers/shared-context.ts';
import { isIterable } from '../../resolvers/typed/app-objects.ts';
import { isPlainError } from '../../resolvers/typed/plain-errors.ts';
import type { ResolverQuery } from '../../resolvers/typed/resolver-writer.ts';
import { type readTools, settledValue } from '../../resolvers/typed/shared-tools.ts';
import type { Api } from './api.ts';
import type { Hole } from './execution.ts';
import { Paused } from './pace.ts';
import { NotSyncedError, needsServer } from './results.ts';
import { WrittenRow } from './row.ts';
import { obstacleToSearch } from './searches.ts';
import { hasGivenUnnumbered, noteUnnumbered } from './unnumbered.ts';
import { guardedClaims } from './withheld-claims.ts';

/** An error that the app throws on purpose. */
export class AppError extends TidelineError {
  readonly code: string;
  readonly #extensions: Readonly<Record<string, unknown>>;

  constructor(error: Error & { readonly code?: unknown; readonly extensions?: object }) {
    super(error.message);
    this.code = typeof error.code === 'string' ? error.code : 'BAD_USER_INPUT';
    this.#extensions = { ...error.extensions };
  }

  override get details() {
    return this.#extensions;
  }
}

/** The cause may be the device's platform or a provisional row, so the server gets to try. Offline, its error shows. */
export class ResolverFailedError extends NotSyncedError {
  readonly #field: string;

  constructor(field: string, cause: unknown) {
    super(hiddenMessage, { cause });
    this.#field = field;
  }

  /**
   * Tells the developer. A correct resolver also fails if the device gives it blank, partial or unsent rows, so only a
   * caller that has ruled this out may call it.
   */
  report(): void {
    console.error(`resolvers.${this.#field} failed:`, this.cause);
  }

  override get details() {
    return { code: 'INTERNAL_SERVER_ERROR' };
  }
}

/** A resolver may be right to rely on a number, which the server's row will have. */
export const failureOf = (field: string, cause: unknown, reader: SharedReader): NotSyncedError =>
  hasGivenUnnumbered(reader)
    ? needsServer(`${field} of a row without its number`)
    : new ResolverFailedError(field, cause);

/** Reports each field once. An unsent row lacks the values that the server assigns, so it proves no fault. */
export function reportFailures(holes: readonly Hole[]): void {
  const reported = new Set<string>();
  for (const { reason, within, path } of holes) {
    if (!(reason instanceof ResolverFailedError) || within?.document instanceof WrittenRow) continue;
    const place = path.filter((step) => typeof step === 'string').join();
    if (!reported.has(place)) reason.report();
    reported.add(place);
  }
}

/** The app may import another copy of graphql. */
const isGraphQLError = (error: unknown): error is Error =>
  error instanceof Error && Reflect.get(error, Symbol.toStringTag) === 'GraphQLError';

type Tools = ReturnType<typeof readTools>;

/** One call of a resolver. */
export class AppCall {
  /** A resolver may return its claims, so a later call may be the one that reads them. */
  static #running: AppCall | undefined;
  readonly #api: Api;
  readonly #reader: SharedReader;
  /** Ends the call, whatever the resolver makes of it. */
  #interruption: NotSyncedError | Paused | undefined;

  constructor(api: Api, reader: SharedReader) {
    this.#reader = reader;
    this.#api = api;
  }

  /** @throws {Paused} @throws {TidelineError} */
  run(field: string, type: GraphQLType, tools: Tools, resolve: (tools: object) => unknown): unknown {
    const outer = AppCall.#running;
    AppCall.#running = this;
    try {
      const value = this.#listed(settledValue(resolve(this.#guarded(tools)), field), type, field);
      if (this.#interruption) throw this.#interruption;
      return value;
    } catch (error) {
      if (this.#interruption) throw this.#interruption;
      throw this.#shown(error, field);
    } finally {
      AppCall.#running = outer;
    }
  }

  #shown(error: unknown, field: string): TidelineError {
    if (error instanceof TidelineError) return error;
    if (isGraphQLError(error)) return new AppError(error);
    return this.#api.manifest.showsErrors && isPlainError(error)
      ? new AppError(error)
      : failureOf(field, error, this.#reader);
  }

  /** Any iterable is a list. A generator runs the app's code, so it is read within the call. */
  #listed(value: unknown, type: GraphQLType, field: string): unknown {
    const list = getNullableType(type);
    if (!isListType(list) || !isIterable(value)) return value;
    return Array.from(value, (item) => {
      if (item instanceof Promise) throw needsServer(`the promise in ${field}`);
      return item instanceof Error ? this.#shown(item, field) : this.#listed(item, list.ofType, field);
    });
  }

  #guarded(tools: Tools): object {
    const guarded: Record<string, unknown> = { ...tools, principal: this.#principal(tools) };
    for (const [name, tool] of Object.entries<unknown>(tools)) {
      if (typeof tool !== 'function' || name === 'globalId') continue;
      const isQuery = ['find', 'count', 'aggregate'].includes(name);
      guarded[name] = (collection: string, given?: ResolverQuery, options?: object) => {
        // `locate` takes a list of collections, and `fileUrl` none.
        const collections = name === 'fileUrl' ? [] : [collection].flat();
        for (const one of collections) this.#checkRead(one, isQuery ? given?.search : undefined);
        try {
          return noteUnnumbered(this.#reader, tool(collection, given, options));
        } catch (error) {
          if (error instanceof NotSyncedError || error instanceof Paused) this.#interruption = error;
          throw error;
        }
      };
    }
    return guarded;
  }

  #checkRead(collection: string, search: ResolverQuery['search']): void {
    if (this.#interruption) throw this.#interruption;
    const definition = this.#api.definitions.get(collection) ?? this.#lack(`the collection ${collection}`);
    const obstacle = obstacleToSearch(search, definition.search !== undefined);
    if (obstacle) this.#lack(obstacle);
  }

  #principal({ principal }: Tools): object {
    const { roles, cookie } = this.#api.manifest;
    if (roles) return principal;
    if (cookie) {
      const interrupt = (error: NotSyncedError) => (AppCall.#running ?? this).#interrupt(error);
      return { ...principal, claims: guardedClaims(principal.claims, cookie.knownClaims, interrupt) };
    }
    // A server without shared resolvers does not tell roles and claims.
    const lacking = { enumerable: true, get: () => this.#lack('principal') };
    return Object.defineProperties({ ...principal }, { roles: lacking, claims: lacking });
  }

  #lack(what: string): never {
    return this.#interrupt(needsServer(what));
  }

  #interrupt(error: NotSyncedError): never {
    this.#interruption ??= error;
    throw this.#interruption;
  }
}
