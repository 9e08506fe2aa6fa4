/**
 * Each device has its own scopes and token, so devices cannot share a payload (A36). But a small event of `sync` has
 * only scalars: it is executed once for a subscription, with gaps, and each later one fills these.
 */
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import { sharedJsonOf } from '../../resolvers/sync/shared-json.ts';
import type { SyncEvent } from '../../resolvers/sync/sync-source.ts';
import { tokenGap } from './shared-executions.ts';

const members = ['changes', 'token', 'syncToken', 'included'] as const;

const gapOf = (member: (typeof members)[number]) => tokenGap + member;

const gaps = new RegExp(`\\[?"${tokenGap}(\\w+)"\\]?`);

export const isSyncEvent = (event: unknown): event is SyncEvent =>
  typeof event === 'object' && event !== null && 'syncToken' in event;

export const withGaps = (event: SyncEvent): object => ({
  ...event,
  ...Object.fromEntries(members.map((member) => [member, gapOf(member)])),
  included: [gapOf('included')],
});

/** Texts, with the name of a member between each two. */
export const piecesOf = (result: object): readonly string[] => JSON.stringify(result).split(gaps);

export function filled(pieces: readonly string[], event: SyncEvent): string {
  let json = pieces[0] ?? '';
  for (let place = 1; place < pieces.length; place += 2) json += memberJson(pieces[place], event) + pieces[place + 1];
  return json;
}

/** A token has no character that JSON escapes. */
function memberJson(member: string | undefined, { changes, token, syncToken, included }: SyncEvent): string {
  if (member === 'token') return `"${token}"`;
  if (member === 'syncToken') return `"${syncToken}"`;
  if (member === 'included') return included === undefined ? 'null' : JSON.stringify(included);
  let json = '';
  for (const change of changes) json += (json && ',') + changeJson(change);
  return `[${json}]`;
}

/** The key of a scope has only letters and digits. */
function changeJson(change: ScopeChange): string {
  let json = `{"scope":"${change.scope}"`;
  for (const name in change) {
    const value: unknown = Reflect.get(change, name);
    if (name !== 'scope' && value !== undefined)
      json += `,"${name}":${sharedJsonOf(value)?.json ?? JSON.stringify(value)}`;
  }
  return `${json}}`;
}
