/** The body of /health/ready, for orchestrators and load balancers. */
import type { ReplicaStatus } from '../../replica/status.ts';

interface ServerHealth {
  readonly isReady: boolean;
  readonly isClosing: boolean;
  readonly linkProblem: string | undefined;
  /** Set while the server is past MAX_CUT_OFF_SECONDS. */
  readonly cutOffProblem: string | undefined;
}

/**
 * A replica is ready once it has caught up, even if it cannot reach the site: it serves reads and journals writes.
 * Only MAX_CUT_OFF_SECONDS ends that.
 */
export function healthOf(status: ReplicaStatus, { isReady, isClosing, linkProblem, cutOffProblem }: ServerHealth) {
  const { connected, id, storage, unsent } = status;
  const problem = withCutOff(cutOffProblem, status.problem ?? status.diskProblem ?? linkProblem) ?? null;
  const ready = isReady && !isClosing && cutOffProblem === undefined;
  return { ready, connected, problem: isClosing ? 'this server is shutting down' : problem, id, storage, unsent };
}

/** The other problem often says why the server is cut off, so an operator needs both. */
export function withCutOff(cutOff: string | undefined, other: string | undefined): string | undefined {
  return cutOff !== undefined && other !== undefined ? `${cutOff}; ${other}` : (cutOff ?? other);
}
