/**
 * The app's links stand between the adapter and the device client. A watch is one operation with many results, so
 * a link that changes variables or results treats a live result like a first result.
 */
import type * as Apollo from '@apollo/client';
import { type DocumentNode, getOperationAST, print } from 'graphql';
import { libraryLimits } from '../../common/limits/libraries.ts';
import { memoized } from '../../common/memoized.ts';
import type { OperationClient, Result, WatchOptions } from '../client/api/types.ts';
import { temporaryErrors } from '../connection/request-error.ts';
import { optionsIn } from '../libraries/context.ts';
import { headerCheck } from '../libraries/headers.ts';
import type { Request, Source } from '../libraries/page.ts';
import { syntaxOf } from '../libraries/syntax.ts';
import { ApolloLink, Observable } from './library.ts';

export type Operation = Apollo.ApolloLink.Operation;

export const textOf = memoized((document: DocumentNode) => print(document));

export const kindOf = ({ query }: Operation): string | undefined => getOperationAST(query)?.operation;

/** What the adapter tells the last link, in the context as `tidelineCall`. */
interface Call {
  readonly options: WatchOptions;
  readonly isWatch: boolean;
  hasArrived: boolean;
}

/** Calls the device client. `tidelineLink` adds what an instance without the adapter needs. */
export function deviceCaller(client: OperationClient) {
  const checkHeaders = headerCheck(client.connection);
  return (operation: Operation): Apollo.Observable<Apollo.ApolloLink.Result> => {
    const { query, variables } = operation;
    const context = operation.getContext();
    const call: Call | undefined = context.tidelineCall;
    const options = { ...call?.options, ...optionsIn(context), headers: context.headers };
    const isWatch = call?.isWatch ?? kindOf(operation) === 'subscription';
    if (call) call.hasArrived = true;
    return new Observable<Apollo.ApolloLink.Result>((observer) => {
      const next = (result: Result) => {
        checkHeaders(context.headers, !isWatch);
        // A link may assign to a result.
        observer.next({ ...result });
      };
      const onEnd = () => observer.complete();
      if (isWatch) return client.watch(query, variables, next, { ...options, onEnd });
      return void client.execute(query, variables, options).then(next).then(onEnd);
    });
  };
}

/** The links of a chain before the link that ends it, which takes no `forward`. Without such an end, the chain. */
export function withoutTransport(link: Apollo.ApolloLink): Apollo.ApolloLink[] {
  const { left, right } = link;
  if (!left || !right) return link.request.length === 1 ? [] : [link];
  const rest = withoutTransport(right);
  if (rest[0] === right) return [link];
  // If both sides end, they are the branches of a `split`.
  return withoutTransport(left)[0] === left ? [left, ...rest] : rest;
}

/** Apollo's integrations keep streams in the context, which serve only one operation. */
export function reusable(context: Apollo.DefaultContext = {}): Apollo.DefaultContext {
  const copy = { ...context };
  for (const key of Object.getOwnPropertySymbols(copy))
    if (key.description?.startsWith('apollo.')) Reflect.deleteProperty(copy, key);
  return copy;
}

/** A link's error counts as a server that cannot be reached. The caller gets the error itself. */
const failureOf = (linkError: unknown): Result => ({
  errors: temporaryErrors('NOT_SYNCED', 'a link has failed'),
  extensions: { source: 'server', linkError },
});

export class AppLinks {
  readonly #apollo: Apollo.ApolloClient;
  readonly #link: Apollo.ApolloLink;
  /** The documents that the links have answered without the device client, such as those for another API. */
  readonly #foreignTexts = new Set<string>();
  #mayLackLink = true;

  constructor(apollo: Apollo.ApolloClient) {
    this.#apollo = apollo;
    this.#link = apollo.link;
  }

  /** Whether an operation is none of the adapter's business. Tideline gives no incremental results. */
  isForeign({ query }: Operation): boolean {
    const { directives } = syntaxOf(query);
    const isIncremental = directives.has('defer') || directives.has('stream');
    return isIncremental || this.#foreignTexts.has(textOf(query));
  }

  requestOf(operation: Operation): Request {
    const { query, variables } = operation;
    const source: Source = {
      execute: (document, variables, options) =>
        new Promise((resolve) => {
          const onEnd = () => resolve(failureOf(new Error('the links have ended without a result')));
          this.#send(operation, { document, variables }, resolve, {
            options: { ...options, onEnd },
            isWatch: false,
            hasArrived: false,
          });
        }),
      watch: (document, variables, listener, options) =>
        this.#send(operation, { document, variables }, listener, { options, isWatch: true, hasArrived: false }),
    };
    return { document: query, text: textOf(query), variables, options: {}, source };
  }

  #send(
    operation: Operation,
    { document, variables }: Pick<Request, 'document' | 'variables'>,
    listener: (result: Result) => void,
    call: Call,
  ): () => void {
    const { extensions } = operation;
    const query = typeof document === 'string' ? operation.query : document;
    const context = { ...reusable(operation.getContext()), tidelineCall: call };
    const request = { query, variables: { ...variables }, extensions, context };
    // The outer observable catches what a link throws.
    const results = new Observable<Apollo.ApolloLink.Result>((observer) =>
      ApolloLink.execute(this.#link, request, { client: this.#apollo }).subscribe(observer),
    );
    const subscription = results.subscribe({
      next: (result) => {
        if (!call.hasArrived && result.data) this.#noteForeign(operation);
        if (call.hasArrived) this.#mayLackLink = false;
        listener({ ...result, extensions: { source: 'server', ...result.extensions } });
      },
      error: (error) => listener(failureOf(error)),
      complete: () => call.options.onEnd?.(),
    });
    return () => subscription.unsubscribe();
  }

  #noteForeign({ query, operationName }: Operation): void {
    const problem = `Your links have answered ${operationName ?? 'an operation'} without the device client`;
    if (this.#mayLackLink) console.warn(`${problem}: unless it is for another API, remove their HttpLink`);
    this.#mayLackLink = false;
    if (this.#foreignTexts.size < libraryLimits.rememberedQueries) this.#foreignTexts.add(textOf(query));
  }
}
