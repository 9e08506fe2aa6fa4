/** Types and helpers for a device that has moved to a linked site, which may lack its accepted operations (V172). */
import { decodeToken } from '../../../replica/names/causality-token.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import type { OperationQueue, OperationWrite } from './operation-queue.ts';

/** The name of the spoke that gave a token; empty for a hub, or a site without links. */
export const siteOf = (token: string): string => decodeToken(token, 'token').spoke?.name ?? '';

/** Whether another site has accepted the operation, and the device's site has yet to get it. */
export const isAwaited = ({ state, awaitedSince }: OutboxWrite): boolean =>
  state === 'accepted' && awaitedSince !== undefined;

export const writesIn = ({ store }: OperationQueue): readonly OperationWrite[] => [...store.writes.values()];

export const unsentIn = (queue: OperationQueue): readonly OperationWrite[] =>
  writesIn(queue).filter((write) => !isJudged(write));

/** What becomes of the operations that a version lacks. */
export interface Awaiting {
  /** These stay in the outbox, or return to it. */
  readonly replayed: readonly OperationWrite[];
  /** A replay of these would cover a later write. */
  readonly covered: readonly OperationWrite[];
  /** Their site has stayed away for too long. */
  readonly overdue: readonly OperationWrite[];
}

/** What the sync's inclusions need of `clients/client/moves/moves.ts`, which explains each member. */
export interface MoveTracker {
  readonly loaded: Promise<void> | undefined;
  readonly recalled: readonly OperationWrite[];
  opened(version: string): boolean;
  forget(writes: readonly OutboxWrite[]): void;
  take(version: string, absent: readonly OperationWrite[], included: readonly OperationWrite[]): Awaiting;
  close(): void;
}
