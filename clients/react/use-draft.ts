/** The hook for a field that saves itself. */
import { useEffect, useSyncExternalStore } from 'react';
import { memoized } from '../../common/memoized.ts';
import { contentOf } from './content.ts';
import { type DraftClient, Drafts, type SaveOptions } from './drafts.ts';

export interface DraftOptions<Value> {
  /** With `id` and `field`, it names the draft. Components that use the same names share the draft. */
  readonly collection: string;
  readonly id: string;
  readonly field: string;
  /** What the document has now. */
  readonly value: Value;
  /** Runs the mutation. The save has failed if it throws, or if its result has `error` or `errors`. */
  readonly save: (value: Value, options: SaveOptions) => unknown;
  /** By default, 500. */
  readonly pauseMilliseconds?: number | undefined;
}

export interface Draft<Value> {
  /** What the user has typed, or else the document's value. */
  readonly value: Value;
  readonly isSaved: boolean;
  /** Why the last save failed. */
  readonly error: Error | undefined;
  readonly set: (value: Value) => void;
  /** For `onBlur`: saves now, and then follows the document again. */
  readonly finish: () => void;
  /** Forgets what is not saved. */
  readonly discard: () => void;
}

const draftsOf = memoized((client: DraftClient) => new Drafts(client));

/** Saves after a pause, and when the user leaves the field, the component, the document or the page. */
export function useDraft<Value>(client: DraftClient, options: DraftOptions<Value>): Draft<Value> {
  const { collection, id, field, value, save, pauseMilliseconds = 500 } = options;
  const drafts = draftsOf(client);
  const key = JSON.stringify([collection, id, field]);
  const content = contentOf(value);
  const getEdit = () => drafts.edits.get().get(key);
  const edit = useSyncExternalStore(drafts.edits.subscribe, getEdit, () => undefined);
  useEffect(() => () => drafts.finish(key), [drafts, key]);
  useEffect(() => () => drafts.replaced(key, content), [drafts, key, content]);
  return {
    // Only `set` below writes under this key.
    value: edit ? (edit.value as Value) : value,
    isSaved: edit === undefined || edit.phase === 'saved',
    error: edit?.error,
    set: (typed) => drafts.set(key, typed, (given) => save(typed, given), pauseMilliseconds),
    finish: () => drafts.finish(key),
    discard: () => drafts.discard(key),
  };
}
