/**
 * Answers the probes of a client with a list of addresses. A probe is a query for `__typename` with the further
 * parameter `site`.
 */
import type { IncomingMessage } from 'node:http';
import type { Principal } from '../access/principal.ts';
import type { Rights } from '../access/rights.ts';
import { answerError, answerJson } from '../common/http/answers.ts';
import type { Replica } from '../replica/replica.ts';
import { isSystemCollection } from '../replica/values/collections.ts';
import { heldText, type SiteReport } from '../resolvers/sync/held-part.ts';
import { heldPartOf, seesNothing } from './execution/held-part.ts';
import type { IdentifiedRoute } from './http/routes.ts';

interface ProbeParts {
  readonly replica: Replica;
  readonly rightsOf: (principal: Principal) => Rights;
  readonly isReady: () => boolean;
}

const questionIn = ({ url = '' }: IncomingMessage) => /[?&]site=(ready|held)$/.exec(url)?.[1];

export function siteProbeRoute({ replica, rightsOf, isReady }: ProbeParts): IdentifiedRoute {
  return {
    paths: ['/graphql', '/graphql/'],
    methods: ['GET'],
    when: (request) => questionIn(request) !== undefined,
    label: '/graphql',
    identity: 'client',
    answer(request, response, { principal }) {
      response.setHeader('Cache-Control', 'no-store');
      if (!isReady()) return answerError(response, 'STORE_UNAVAILABLE', 'this server is not ready: try again later');
      const isSpoke = replica.hub.status !== undefined;
      const tellsHeld = isSpoke && questionIn(request) === 'held';
      const site: SiteReport = tellsHeld ? { isSpoke, held: heldBy(replica, rightsOf(principal)) } : { isSpoke };
      answerJson(response, 200, { data: { __typename: 'Query' }, site });
    },
  };
}

/** It names no collection that the principal may not read, and so no filter of one. */
function heldBy(replica: Replica, rights: Rights): string {
  const names = new Set([...(replica.hub.status?.shared ?? []), ...replica.watches.reader.collections()]);
  const readable = [...names].filter((name) => !isSystemCollection(name) && !seesNothing(rights, name));
  return heldText(new Map(readable.map((name) => [name, heldPartOf(replica, rights, name)])));
}
