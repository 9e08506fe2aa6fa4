/** At the server, each operation is one HTTP request as the page's user. Nothing outlives that request. */
import { ApolloLink, Observable } from '@apollo/client';
import type { FormattedExecutionResult } from 'graphql';
import { libraryLimits } from '../../common/limits/libraries.ts';
import { withProtocol } from '../../common/protocol.ts';
import { requestOf } from '../client/api/requests.ts';
import { failureOf, parsed } from '../connection/http.ts';
import { badInput } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import { optionsIn } from '../libraries/context.ts';
import { tokenOf } from './versions.ts';

type HeaderValues = Readonly<Record<string, string>>;

export interface Caller {
  readonly url: string;
  /** A function, because in development React may send the values of awaited promises to the browser. */
  readonly credentials: () => HeaderValues;
  /** Undefined if the server has not told. */
  readonly user?: User | undefined;
}

/** @throws {Error} Tideline has not answered in time */
export async function ask(caller: Caller, body: object, headers?: HeaderValues): Promise<FormattedExecutionResult> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), libraryLimits.renderMilliseconds);
  try {
    const response = await fetch(caller.url, {
      method: 'POST',
      headers: withProtocol({ ...headers, ...caller.credentials(), 'content-type': 'application/json' }),
      body: JSON.stringify(body),
      cache: 'no-store',
      redirect: 'error',
      signal: late.signal,
    });
    const result = parsed<FormattedExecutionResult>(await response.text());
    if (!result?.data && !result?.errors) throw failureOf(new URL(caller.url), response, result);
    return result;
  } finally {
    clearTimeout(timer);
  }
}

/** Marks each result with its user, in `extensions.renderedFor`. */
export function requestLink(callerOf: () => Promise<Caller>): ApolloLink {
  /** A read after a mutation may reach another replica. The token also covers a write that Redis has yet to take. */
  let written: string | undefined;
  async function run(operation: ApolloLink.Operation): Promise<FormattedExecutionResult> {
    const context = operation.getContext();
    const options = { ...optionsIn(context), headers: context.headers };
    const { kind, body, headers } = requestOf(operation.query, operation.variables, options);
    if (kind === 'subscription')
      throw badInput('a subscription runs only in the browser: use it in a client component');
    const caller = await callerOf();
    // The browser's request has no token for the writes that its user has just made at another replica, so a query
    // catches up with the log.
    const current = { ...body, extensions: { ...body.extensions, catchUp: kind === 'query' } };
    const result = await ask(caller, current, { ...headers, ...(written && { 'causality-token': written }) });
    if (kind === 'mutation') written = tokenOf(result) ?? written;
    return { ...result, extensions: { ...result.extensions, renderedFor: caller.user ?? null } };
  }
  return new ApolloLink(
    (operation) =>
      new Observable((observer) => {
        run(operation).then(
          (result) => {
            observer.next(result);
            observer.complete();
          },
          (error: unknown) => observer.error(error),
        );
      }),
  );
}
