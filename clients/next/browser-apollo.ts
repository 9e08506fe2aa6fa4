/** The Apollo Client of a tab, with the two links that put rendered results in their place. */
import { ApolloLink, Observable } from '@apollo/client';
import type { ApolloClient } from '@apollo/client-integration-nextjs';
import { concatMap, map, of, tap } from 'rxjs';
import { ignore } from '../../common/ignore.ts';
import { connectApollo, tidelineLink } from '../apollo/apollo.ts';
import { kindOf, reusable } from '../apollo/links.ts';
import { queryKey, withHints } from '../apollo/requests.ts';
import { type RenderingClient, requestOf } from '../client/api/requests.ts';
import { resultFrom } from '../client/api/results.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { isUnreachable } from '../libraries/results.ts';
import { type MakeApolloOptions, newApollo } from './instance.ts';
import type { PresentUser } from './present-user.ts';
import { asSuperseded, type Read, RenderedResults } from './rendered-results.ts';

const resultOf = (result: ApolloLink.Result): Result =>
  resultFrom(result.extensions?.source === 'device' ? 'device' : 'server', result);

export function browserApollo(client: OperationClient, user: PresentUser, options?: MakeApolloOptions): ApolloClient {
  const rendered = new RenderedResults(client);
  const apollo = newApollo(options, { first: choosingLink(rendered), last: tidelineLink(client) });
  const isForeign = ({ extensions: { renderedFor } }: Result) =>
    typeof renderedFor !== 'string' || user.isOther(renderedFor);
  // A page hydrates before the device knows its user. Results that were rendered for another user are then dropped.
  user.subscribe(() => {
    if (rendered.drop(isForeign)) void apollo.cache.reset();
  });
  connectApollo(client, apollo);
  // `setLink` would put the link that reads the server's stream first again.
  apollo.link = ApolloLink.from([arrivalLink(client, rendered, isForeign, apollo.link), apollo.link]);
  return apollo;
}

const showsRendered = (client: object): client is RenderingClient => 'noteRendered' in client;

/** A write to a rendered row must replace only what the page has shown, whatever the device has heard since. */
function noteRendered(client: OperationClient, operation: ApolloLink.Operation, result: Result): void {
  if (!showsRendered(client)) return;
  const { query, variables, operationName } = operation;
  // A client that has closed makes no further write.
  client.noteRendered(requestOf(query, variables, { operationName }), result).catch(ignore);
}

/** Lets a rendered result into the cache, unless it could replace later data. The adapter then answers instead. */
function arrivalLink(
  device: OperationClient,
  rendered: RenderedResults,
  isForeign: (result: Result) => boolean,
  rest: ApolloLink,
): ApolloLink {
  function arrive(operation: ApolloLink.Operation, given: ApolloLink.Result): Observable<ApolloLink.Result> {
    const { renderedFor, source } = given.extensions ?? {};
    // A result with a source has been here before.
    if (renderedFor === undefined || source !== undefined) return of(given);
    const { query, variables, extensions, client } = operation;
    const result = resultOf(given);
    const key = queryKey(operation);
    const context = withHints(reusable(operation.getContext()), { isLenient: true });
    const askAdapter = () => ApolloLink.execute(rest, { query, variables, extensions, context }, { client });
    if (!result.data || isForeign(result)) return askAdapter();
    const isOutdated = rendered.isOutdated(result);
    // Offline, the cache may be all that the tab has of the later state.
    const cached = isOutdated && client.cache.readQuery<Result['data']>({ query, variables });
    const kept = isOutdated ? asSuperseded({ ...result, data: cached || result.data }) : result;
    const isShown = rendered.isShown(key);
    rendered.add(key, kept);
    noteRendered(device, operation, result);
    if (!isOutdated && !isShown) return of(given);
    return askAdapter().pipe(map((own) => (isUnreachable(resultOf(own)) && !isForeign(kept) ? kept : own)));
  }
  return new ApolloLink((operation, forward) =>
    forward(operation).pipe(concatMap((result) => arrive(operation, result))),
  );
}

/** Gives the adapter the rendered result in the place of an older one. */
function choosingLink(rendered: RenderedResults): ApolloLink {
  return new ApolloLink((operation, forward) => {
    const results = forward(operation).pipe(tap((result) => rendered.noteServed(resultOf(result))));
    if (kindOf(operation) !== 'query') return results;
    return new Observable((observer) => {
      let isComplete = false;
      const read: Read = {
        key: queryKey(operation),
        show(result) {
          observer.next({ ...result });
          if (isComplete) observer.complete();
        },
      };
      rendered.begin(read);
      const subscription = results.subscribe({
        next: (result) => rendered.take(read, resultOf(result)),
        error: (error) => observer.error(error),
        complete() {
          isComplete = true;
          if (read.shown || !read.own) observer.complete();
        },
      });
      return () => {
        subscription.unsubscribe();
        rendered.end(read);
      };
    });
  });
}
