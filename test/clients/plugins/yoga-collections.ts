/** Published Yoga and Envelop plugins, in a file that the server loads. */
import { useDepthLimit } from '@envelop/depth-limit';
import { useOnResolve } from '@envelop/on-resolve';
import { useRateLimiter } from '@envelop/rate-limiter';
import { useDisableIntrospection } from '@graphql-yoga/plugin-disable-introspection';
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { collectionsWith } from '../../server/plugins/collections.ts';

const subjectOf = (context: unknown): string => Object(context).principal.subject;

export default collectionsWith([
  useDepthLimit({ maxDepth: 4 }),
  useDisableIntrospection({ isDisabled: (_, context) => subjectOf(context) !== undefined }),
  useRateLimiter({ identifyFn: subjectOf, configByField: [{ type: 'Query', field: 'project', max: 2, window: '1h' }] }),
  useResponseCache({
    session: (request, context) => (request.headers.has('x-for-all') ? null : subjectOf(context)),
    enabled: (request) => request.headers.has('x-cache'),
    includeExtensionMetadata: true,
  }),
  useOnResolve(({ info, context }) => {
    if (info.fieldName !== 'title' || subjectOf(context) !== 'bob') return undefined;
    return ({ result, setResult }) => setResult(String(result).toUpperCase());
  }),
]);
