/**
 * Each device has its own scopes and token, so devices cannot share an event's JSON. But a small event of `sync` has
 * only scalars. So it is executed once for an operation, with placeholders, which the events of all devices fill.
 */
import { LRUCache } from 'lru-cache';
import { memoized } from '../../common/memoized.ts';
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import { sharedJsonOf } from '../../resolvers/sync/shared-json.ts';
import type { SyncEvent } from '../../resolvers/sync/sync-source.ts';
import type { Operation } from '../operation/operation-cache.ts';
import type { OperationRequest } from '../operation/request.ts';
import { tokenGap } from './shared-executions.ts';

type Member = 'changes' | 'token' | 'syncToken' | 'included' | 'expired' | 'unreachable' | 'keySalt';
type Variables = OperationRequest['variables'];

/** Texts, with the name of a member between each two. */
export type Frame = readonly string[];

const gapOf = (member: Member) => tokenGap + member;

const gaps = new RegExp(`\\[?"${tokenGap}(\\w+)"\\]?`);

export const isSyncEvent = (event: unknown): event is SyncEvent =>
  typeof event === 'object' && event !== null && 'syncToken' in event;

export const withGaps = (event: SyncEvent): object => ({
  ...event,
  changes: gapOf('changes'),
  token: gapOf('token'),
  syncToken: gapOf('syncToken'),
  included: [gapOf('included')],
  expired: [gapOf('expired')],
  opening: { keySalt: gapOf('keySalt'), unreachable: [gapOf('unreachable')] },
});

export const frameOf = (result: object): Frame => JSON.stringify(result).split(gaps);

/** A client needs two or three for an operation. */
const mostFrames = 8;

/** By `frameNameOf`. */
export const framesOf = memoized((_: Operation) => new LRUCache<string, Frame>({ max: mostFrames }));

/**
 * No field of an event has arguments, so only the conditions of `@skip` and `@include` shape its frame. The name
 * outlives the request, so it leaves out undeclared variables, of which a client may send any number.
 */
export function frameNameOf({ definition }: Operation, variables: Variables, hasToken: boolean): string {
  const conditions = (definition.variableDefinitions ?? []).map(({ variable }) => {
    const value = variables?.[variable.name.value];
    return typeof value === 'boolean' || value === null ? value : 'other';
  });
  return JSON.stringify([hasToken, conditions]);
}

/** An event reads no argument of `sync`, but its execution checks all variables. An empty list is valid, and small. */
export function withEmptyLists(variables: Variables): Variables {
  const entries = Object.entries(variables ?? {});
  return Object.fromEntries(entries.map(([name, value]) => [name, Array.isArray(value) ? noItems : value]));
}

const noItems: readonly never[] = [];

export function filled(pieces: Frame, event: SyncEvent): string {
  let json = pieces[0] ?? '';
  for (let place = 1; place < pieces.length; place += 2) json += memberJson(pieces[place], event) + pieces[place + 1];
  return json;
}

/** A token has no character that JSON escapes. */
function memberJson(member: string | undefined, event: SyncEvent): string {
  switch (member) {
    case 'token':
    case 'syncToken':
      return `"${event[member]}"`;
    case 'included':
    case 'expired':
      return jsonOrNull(event[member]);
    case 'unreachable':
    case 'keySalt':
      return jsonOrNull(event.opening?.[member]);
    default:
      return changesJson(event.changes);
  }
}

const jsonOrNull = (value: unknown): string => (value === undefined ? 'null' : JSON.stringify(value));

function changesJson(changes: readonly ScopeChange[]): string {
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
