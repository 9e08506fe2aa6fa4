/** The `details` of a watch's entries in the option `log`: flags, counts and error codes, and no value of a row. */
import type { LogEntry, Result } from '../api/types.ts';
import type { Context, WatchEffect, WatchEvent, WatchState } from './states.ts';

type Details = LogEntry['details'];

const codeOf = (errors: Result['errors']): string | undefined => errors?.[0]?.extensions?.code?.toString();

function eventDetails(event: WatchEvent, { policy }: Context): Details {
  switch (event.kind) {
    case 'started':
      return { ...policy };
    case 'deviceAnswered':
      return { cause: event.cause };
    case 'deviceLacks': {
      const { offline, merged } = event.uncovered;
      return { cause: event.cause, deviceError: codeOf(offline.errors), holes: merged?.unfilled.length };
    }
    case 'serverAnswered':
      return { serverError: codeOf(event.answer.result.errors) };
    case 'serverFailed':
      return { serverError: codeOf(event.refusal) };
    case 'growthEnded':
      return { hasGrown: event.hasGrown };
    default:
      return undefined;
  }
}

function effectDetails(effect: WatchEffect): Details {
  if (effect.kind === 'withhold') return { reason: effect.reason };
  if (effect.kind !== 'show') return undefined;
  const { data, errors, extensions } = effect.result;
  const { source, stale, partial } = extensions;
  return { source, hasData: Boolean(data), error: codeOf(errors), stale, partial };
}

export function detailsOf(
  event: WatchEvent,
  next: WatchState,
  effects: readonly WatchEffect[],
  context: Context,
): Details {
  const { isConnected, hasPendingWrites } = context;
  const facts = { storage: next.storage, screen: next.screen.kind, isConnected, hasPendingWrites };
  return Object.assign(facts, eventDetails(event, context), ...effects.map(effectDetails));
}
