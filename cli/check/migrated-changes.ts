/** Tries the `migrate` of new definitions on what an old client may send. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { migrated } from '../../definitions/migrate.ts';
import type { FieldKind, ShownDefinition } from '../../definitions/shown-types.ts';
import type { Value } from '../../replica/values/value.ts';
import type { Change } from './definition-changes.ts';
import { draftedDocument } from './drafted-document.ts';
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
  const trials = [full, {}].map((fields) => migrated(definition, draftedDocument(definition.name, '1', fields)));
  return trials.some(({ fields, read }) => fields.has(key) || read.has(key));
}
