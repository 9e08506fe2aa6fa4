/** The server judges a change when it arrives, which can be days after it was made. */
import { deepEquals } from '@tanstack/react-db';
import type { RefusedWrite } from 'tideline/react';
import { useStatus } from './client.ts';
import { store } from './store.ts';

export type Refusal = ReturnType<typeof refusalOf>;

export const useRefusals = () => useStatus().refused.map(refusalOf);

function refusalOf({ id, collection, rows, error, dismiss }: RefusedWrite) {
  // Each write of this page has one row.
  const [before, after]: Readonly<Record<string, unknown>>[] = [Object(rows[0]?.before), Object(rows[0]?.after)];
  const row = { ...before, ...after };
  const isTyped = collection === 'textUpdates';
  const written = Object.entries(after ?? {}).filter(
    ([field, value]) => !deepEquals(value ?? '', before?.[field] ?? ''),
  );
  return {
    id,
    /** The title of the issue, if the browser still knows it. */
    about: String(before?.title ?? row.title ?? store.issues.get(String(isTyped ? row.text : row.issue))?.title ?? ''),
    /** What the user wrote, by field. */
    values: new Map(isTyped ? [['description', row.typed]] : written),
    error,
    dismiss,
  };
}
