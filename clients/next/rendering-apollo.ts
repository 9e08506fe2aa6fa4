/** The Apollo Client with which the server renders the client components of one request. */
import { ApolloLink, type Observable } from '@apollo/client';
import type { ApolloClient } from '@apollo/client-integration-nextjs';
import { dematerialize, materialize, shareReplay } from 'rxjs';
import { libraryLimits } from '../../common/limits/libraries.ts';
import { kindOf } from '../apollo/links.ts';
import { queryKey } from '../apollo/requests.ts';
import { type MakeApolloOptions, newApollo } from './instance.ts';
import { requestLink } from './request-link.ts';
import { type SealedRequest, unseal } from './sealed-request.ts';

export function renderingApollo(request: SealedRequest | undefined, options?: MakeApolloOptions): ApolloClient {
  const apollo = newApollo(options, { first: askingOnce(), last: requestLink(() => unseal(request)) });
  // No query mounts at the server, so Apollo's timers would hold each request's data for 30 seconds.
  const suspense = { autoDisposeTimeoutMs: libraryLimits.unmountedMilliseconds };
  apollo.defaultOptions = { ...apollo.defaultOptions, react: { suspense } };
  return apollo;
}

/** A slow render repeats the queries that Apollo has dropped. Two of them could wait for each other for ever. */
function askingOnce(): ApolloLink {
  const answersByKey = new Map<string, Observable<ApolloLink.Result>>();
  return new ApolloLink((operation, forward) => {
    if (kindOf(operation) !== 'query') return forward(operation);
    const key = queryKey(operation);
    const answer = answersByKey.get(key) ?? forward(operation).pipe(materialize(), shareReplay(), dematerialize());
    answersByKey.set(key, answer);
    return answer;
  });
}
