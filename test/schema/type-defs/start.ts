/** Builds a schema as the server's start does. */
import { DefinitionError } from '../../../common/errors.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { loadSchema } from '../../../schema/load-schema.ts';

/** The lines with which the start stops. Empty if it does not. */
export async function faultsOf(collections, options) {
  try {
    await loadSchema(checkDefinitions(defineCollections(collections, options)));
    return [];
  } catch (error) {
    if (error instanceof DefinitionError) return error.message.split('\n');
    throw error;
  }
}
