/**
 * Readers with different rights share the execution of an event and its JSON, if their events are equal and each of its
 * reads holds for both. Only the tags of their tokens differ (A7).
 */
import { randomUUID } from 'node:crypto';
import type { ResultChange } from '../../replica/query/live/result-change.ts';
import type { RecordedEvent } from '../../resolvers/live-selection.ts';
import type { LiveResult } from '../../resolvers/streams.ts';
import type { Result } from '../operation/result.ts';

export interface SharedExecution {
  /** Equal for readers who ask the same. */
  readonly asked: string;
  readonly event: LiveResult;
  /** Undefined once the execution has ended. */
  running: Promise<unknown> | undefined;
  /** The JSON around the tokens. Undefined if the execution is personal. */
  pieces: readonly string[] | undefined;
  /** Undefined if the selection reads no other documents. */
  recorded: RecordedEvent | undefined;
}

/** Bounds the search of a reader whose executions differ from those of all others. */
const mostKept = 16;

/** By the result after their events, newest first. An execution lasts at least for its turn. */
const executions = new WeakMap<object, WeakRef<SharedExecution>[]>();

export function offer(execution: SharedExecution): void {
  const { after } = execution.event.change;
  executions.set(after, [new WeakRef(execution), ...(executions.get(after)?.slice(0, mostKept - 1) ?? [])]);
}

/** The newest execution of an equal event that passes a test. */
export function findExecution(
  asked: string,
  event: LiveResult,
  test: (execution: SharedExecution) => boolean,
): SharedExecution | undefined {
  for (const kept of executions.get(event.change.after) ?? []) {
    const execution = kept.deref();
    if (execution?.asked === asked && isSameEvent(execution.event, event) && test(execution)) return execution;
  }
  return undefined;
}

function isSameEvent(one: LiveResult, other: LiveResult): boolean {
  if (one.initial !== other.initial || one.merged !== other.merged) return false;
  if (one.initial || one.change === other.change) return true;
  const isSame = (list: keyof Omit<ResultChange, 'before' | 'after'>) =>
    isSameList(one.change[list], other.change[list]);
  // The change of an aggregate has other members.
  return 'moved' in one.change && isSame('updated') && isSame('inserted') && isSame('removed') && isSame('moved');
}

type Item = Readonly<Record<string, unknown>>;

const isSameList = (one: readonly Item[], other: readonly Item[]): boolean =>
  one === other || (one.length === other.length && one.every((item, place) => isSameItem(item, other[place])));

function isSameItem(one: Item, other: Item | undefined): boolean {
  for (const key in one) if (one[key] !== other?.[key]) return false;
  return true;
}

/** Stands for the token in a result. No client learns it, so no document contains it. */
export const tokenGap = randomUUID();

/** The result with `tokenGap` in the place of the event's token. */
export function withTokenGaps({ data, extensions }: Result, token: string): Result {
  const replaced = (object: unknown, replace: (value: unknown) => unknown) =>
    Object.fromEntries(Object.entries(object ?? {}).map(([key, value]) => [key, replace(value)]));
  return {
    data: replaced(data, (event) => replaced(event, (value) => (value === token ? tokenGap : value))),
    ...(extensions && {
      extensions: { ...extensions, ...(extensions.causality && { causality: { token: tokenGap } }) },
    }),
  };
}
