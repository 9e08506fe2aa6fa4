/**
 * Stops the start where the schema or a resolver seems to hide something that users would get anyway. Devices sync
 * whole documents, and generated mutations call no resolver of the app, so only rules protect documents.
 */
import type { GraphQLSchema } from 'graphql';
import type { Definitions } from '../definitions/definitions.ts';
import { isSecretCollection } from '../replica/values/collections.ts';
import { exposedCollections } from './exposed-collections.ts';
import { exposedFields } from './exposed-fields.ts';
import { exposedWrites } from './exposed-writes.ts';

/** One line for each case, with its remedy. */
export function exposureFaults(schema: GraphQLSchema, definitions: Definitions): readonly string[] {
  const open = definitions.collections.filter(({ name, api }) => api !== false && !isSecretCollection(name));
  return [
    ...exposedCollections(schema, definitions, open),
    ...exposedWrites(schema, definitions, open),
    ...exposedFields(schema, definitions, open),
  ];
}
