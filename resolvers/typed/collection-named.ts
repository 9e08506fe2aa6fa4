/** Finds the collection that an app's own code names. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { SharedContext } from '../shared-context.ts';

export function definitionOf({ definitions }: SharedContext, collection: string): CollectionDefinition {
  const definition = definitions.get(collection);
  if (definition === undefined)
    throw new Error(`a custom resolver names the collection ${collection}, which is not defined`);
  return definition;
}
