/**
 * Each device has its own scopes and token, so devices cannot share a payload (A36). But a small event of `sync` has
 * only scalars: it is executed once for a subscription, with gaps, and each later one fills these.
 */
import type { SyncEvent } from '../../resolvers/sync/sync-source.ts';
import { tokenGap } from './shared-executions.ts';

const members = ['changes', 'token', 'syncToken', 'included'] as const;

const gapOf = (member: (typeof members)[number]) => tokenGap + member;

const gaps = new RegExp(`\\[?"${tokenGap}(\\w+)"\\]?`);

export const isSmallSyncEvent = (event: unknown): event is SyncEvent =>
  typeof event === 'object' && event !== null && 'isSmall' in event && event.isSmall === true;

export const withGaps = (event: SyncEvent): object => ({
  ...event,
  ...Object.fromEntries(members.map((member) => [member, gapOf(member)])),
  included: [gapOf('included')],
});

/** Texts, with the name of a member between each two. */
export const piecesOf = (result: object): readonly string[] => JSON.stringify(result).split(gaps);

export function filled(pieces: readonly string[], event: SyncEvent): string {
  let json = '';
  for (const [place, piece] of pieces.entries())
    json += place % 2 === 0 ? piece : JSON.stringify(Reflect.get(event, piece) ?? null);
  return json;
}
