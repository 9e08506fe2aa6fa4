import type { Logger } from '../../common/logger.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import type { Presence } from '../../replica/presence/presence.ts';
import type { Execution } from '../execution/execution.ts';
import type { Intercept } from '../execution/interceptor.ts';
import type { Credentials, Identity } from '../identity/identity.ts';
import type { AuditLog } from '../operation/audit-log.ts';
import type { FailedRequests } from '../operation/failed-requests.ts';
import type { Admissions } from '../subscriptions/admissions.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import type { ClientShares } from '../traffic/client-shares.ts';
import type { SocketBuffers } from '../traffic/socket-buffers.ts';

/** The client, as far as the upgrade request tells. Its credentials count if connection_init brings no token. */
export interface Upgraded extends Credentials {
  readonly address: string | undefined;
  /** A tunnel always gets pieces, which bound what passes between replicas. */
  readonly isTunnel?: boolean;
}

/** What all sessions of a server use. */
export interface SessionServices {
  readonly execution: Execution;
  readonly admissions: Admissions;
  readonly turns: Turns;
  readonly presence: Presence;
  readonly identity: Identity;
  readonly audit: AuditLog | undefined;
  readonly failures: FailedRequests;
  readonly logger: Logger;
  readonly socketBuffers: SocketBuffers;
  readonly costs: ClientBudget;
  /** Called when a client is refused because it has its share of the sockets. */
  readonly limited: () => void;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

export interface SessionOptions extends SessionServices, Upgraded {
  /** The clients' shares of all sockets. */
  readonly shares: ClientShares;
  readonly deflates: boolean;
  /** Undefined without plugins. */
  readonly intercept?: Intercept | undefined;
  readonly isClosing: () => boolean;
}
