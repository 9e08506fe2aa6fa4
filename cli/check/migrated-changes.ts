/** Tries the `migrate` of new definitions on what an old client may send. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { migrated } from '../../definitions/migrate.ts';
import type { FieldKind, ShownDefinition } from '../../definitions/shown-types.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import { DocumentDraft } from '../../replica/crdt/writes.ts';
import type { Value } from '../../replica/values/value.ts';
import type { Change } from './definition-changes.ts';
import { requiredSteps } from './tightenings.ts';

const samples: Partial<Record<FieldKind, Value>> = {
  ...{ string: '1 2', id: '1', reference: '1', decimal: '1', boolean: true, list: [], map: {}, mapOf: {} },
  ...{ int: 1, int64: 1, uint64: 1, float: 1, counter: 1, date: '2026-01-01', dateTime: '2026-01-01T00:00:00.000Z' },
};

/**
 * Whether the change makes a field required that `migrate` looks after. No trial proves that it does so for every
 * document, but one that neither reads nor returns the field has forgotten it.
 */
export function isMigrated(definition: CollectionDefinition, was: ShownDefinition, change: Change): boolean {
  if (definition.migrate === undefined || change.steps !== requiredSteps) return false;
  const [key = ''] = change.field?.split('.') ?? [];
  const others = Object.entries(was.fields).filter(([other]) => other !== key);
  const full = Object.fromEntries(
    others.map(([other, { kind, values }]) => [other, values?.[0] ?? samples[kind] ?? null]),
  );
  const trials = [full, {}].flatMap((fields) => {
    const draft = new DocumentDraft(undefined, new DraftWriter('', 0, 0));
    draft.upsert(fields, 'MERGE', () => false);
    const { state } = draft;
    return state ? migrated(definition, { collection: definition.name, id: '1', state }) : [];
  });
  return trials.some(({ fields, read }) => fields.has(key) || read.has(key));
}
