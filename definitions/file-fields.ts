/** Finds the fields that hold attachments. */
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';

function holdsFiles(field: FieldDefinition): boolean {
  if (field.kind === 'map') return Object.values(field.fields).some(holdsFiles);
  return 'of' in field ? holdsFiles(field.of) : field.kind === 'attachment';
}

/** The top-level keys. */
export const fileFieldsOf = memoized(({ fields }: CollectionDefinition) =>
  Object.entries(fields).flatMap(([key, field]) => (holdsFiles(field) ? [key] : [])),
);
