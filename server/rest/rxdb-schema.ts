/** The JSON schema of a collection, in the form that RxDB takes. */

import { documentLimits } from '../../common/limits/documents.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';

/** Any field may be null. */
const orNull = (type: string, more: object = {}) => ({ type: [type, 'null'], ...more });

/** `$comment` tells the client which numbers are counters: its changes of them add up with those of others. */
function schemaOf(field: FieldDefinition, isByKey = false): object {
  switch (field.kind) {
    case 'counter':
      // The typed API takes null for a counter only within the JSON of a mapOf.
      return { type: isByKey ? ['number', 'null'] : 'number', $comment: 'counter' };
    case 'int':
      return orNull('integer');
    case 'float':
      return orNull('number');
    case 'boolean':
      return orNull('boolean');
    case 'attachment':
      return orNull('object');
    case 'list':
      return orNull('array', { items: schemaOf(field.of) });
    case 'setOf':
      return orNull('object', { additionalProperties: { type: 'boolean' } });
    case 'map':
      return orNull('object', { properties: schemasOf(field.fields, isByKey) });
    case 'mapOf':
      return orNull('object', { additionalProperties: schemaOf(field.of, true) });
    // A large integer is an object, {"$int64": "…"}.
    case 'int64':
    case 'uint64':
    case 'json':
      return {};
    default:
      return orNull('string');
  }
}

const schemasOf = (fields: FieldDefinitions, isByKey = false): object =>
  Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [
      name,
      { ...schemaOf(field, isByKey), ...(field.description !== undefined && { description: field.description }) },
    ]),
  );

/** @param definition undefined for a collection without one: RxDB then takes any field */
export const rxdbSchema = (name: string, definition: CollectionDefinition | undefined): object => ({
  title: name,
  version: 0,
  primaryKey: '_id',
  type: 'object',
  properties: { _id: { type: 'string', maxLength: documentLimits.idBytes }, ...schemasOf(definition?.fields ?? {}) },
  required: ['_id'],
});
