/**
 * GraphQL over HTTP. The common case, a JSON POST, takes the fast path of json-post.ts, and a device's load that of
 * bulk-post.ts. All other requests go to yoga.ts, which the first of them loads.
 */
import type { ServerResponse } from 'node:http';
import { lateImport } from '../../common/late-import.ts';
import { once } from '../../common/once.ts';
import { mediaTypeOf } from './accept.ts';
import { runBatch } from './batch.ts';
import { asksForBulk, runBulkPost } from './bulk-post.ts';
import {
  bodyOf,
  type GraphQLHandler,
  type GraphQLHandlerOptions,
  isForTunnel,
  problemOf,
  requestOf,
  roomFor,
} from './graphql-http.ts';
import { areOrdinary, isJsonPost, runJsonPost } from './json-post.ts';
import { sendBatch, sendJson } from './json-response.ts';
import { setHeaders } from './origin-policy.ts';
import { readJson } from './request-body.ts';
import type { YogaHandler } from './yoga.ts';

export const loadYoga = lateImport(() => import('./yoga.ts'));

export function graphqlHandler(options: GraphQLHandlerOptions): GraphQLHandler {
  const { execution, budget } = options;
  const streams = new Set<ServerResponse>();
  const yoga = once(async () => (await loadYoga()).yogaHandler(options, streams));
  const answerByYoga: YogaHandler = async (...request) => (await yoga())(...request);
  return {
    async answer(req, res, sender, headers) {
      const mediaType = isJsonPost(req) ? mediaTypeOf(req.headers.accept) : undefined;
      if (mediaType === undefined) return answerByYoga(req, res, headers, sender);
      const body = await readJson(req, res, roomFor(options, res, sender)).then(bodyOf, problemOf);
      if (isForTunnel(body)) return options.tunnels.answer(body.parameters, res, sender, headers);
      if ('batch' in body) {
        const answers = await runBatch(execution, body.batch, (parameters, place) =>
          requestOf(parameters, req, sender, place),
        );
        return sendBatch(res, headers, answers, budget);
      }
      if ('problem' in body) return answerByYoga(req, res, headers, sender, body);
      const request = requestOf(body.parameters, req, sender);
      if (asksForBulk(req) && areOrdinary(body.parameters)) {
        setHeaders(res, [...headers, 'Cache-Control', 'no-store']);
        const rest = await runBulkPost(options, request, res, streams);
        return rest && sendJson(res, [], mediaType, rest, budget);
      }
      const answer = runJsonPost(execution, request, body.parameters);
      if (answer === undefined) return answerByYoga(req, res, headers, sender, body);
      return sendJson(res, headers, mediaType, await answer, budget);
    },
    cutStreams() {
      for (const response of streams) response.destroy();
    },
  };
}
