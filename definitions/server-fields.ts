/** The fields that the server sets: `onCreate`, `onWrite` and sequences. */
import { memoized } from '../common/memoized.ts';
import type { Path } from '../replica/values/keypath.ts';
import { equalValues, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition, ServerValue } from './definitions.ts';
import { type DefinedField, definedFields } from './values.ts';

export interface ServerField extends DefinedField, ServerValue {}

const serverValueIn = (field: FieldDefinition | undefined): ServerValue | undefined =>
  field !== undefined && 'serverValue' in field ? field.serverValue : undefined;

export const isServerSet = (field: FieldDefinition | undefined): boolean => serverValueIn(field) !== undefined;

/** Including those inside maps. */
export const serverFieldsOf = memoized((definition: CollectionDefinition): readonly ServerField[] =>
  definedFields(definition).flatMap(({ path, field }) => {
    const serverValue = serverValueIn(field);
    return serverValue === undefined ? [] : [{ path, field, ...serverValue }];
  }),
);

/** Undefined if the server does not set the field at this keypath. */
export const serverFieldAt = (definition: CollectionDefinition, path: Path): ServerField | undefined =>
  serverFieldsOf(definition).find((field) => equalValues(field.path, path));

/** `now` as a date or a dateTime stores it. */
export function timeAs({ kind }: FieldDefinition, milliseconds: number): Value {
  const instant = new Date(milliseconds).toISOString();
  return kind === 'date' ? instant.slice(0, instant.indexOf('T')) : instant;
}
