/** `client.conflicts`. It has the form of the TanStack DB and RxDB adapters, so `useConflicts` takes each. */
import type { VariantShape } from '../../../resolvers/document.ts';
import type { ConflictsById, Variant } from '../../connection/status.ts';
import type { ShownState } from './shown-state.ts';

const variantOf = ({ value, writtenAt, replica }: VariantShape): Variant => ({
  value,
  writtenAt: new Date(writtenAt).toISOString(),
  replica,
});

export const conflictsIn = (state: ShownState | undefined): ConflictsById => ({
  get: (id) =>
    state?.engine
      ?.conflictsOf(id)
      ?.map(({ path, shown, retained }) => ({ path, shown: variantOf(shown), retained: retained.map(variantOf) })),
});
