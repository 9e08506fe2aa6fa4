/** Builds the schema of any definitions. The code for `typeDefs` is loaded only if they have some. */
import type { GraphQLSchema } from 'graphql';
import { DefinitionError } from '../common/errors.ts';
import { ApiNames } from '../definitions/api-names.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { IssueToken } from '../definitions/tool-types.ts';
import { unsafeRules } from '../definitions/unsafe-rules.ts';
import { buildSchema, generatedSchema, withoutServer } from './schema.ts';

/** @throws {DefinitionError} a rule is unsafe, or a custom resolver does not fit the schema */
export async function loadSchema(
  definitions: Definitions,
  issueToken: IssueToken = withoutServer,
): Promise<GraphQLSchema> {
  const faults = unsafeRules(definitions);
  const schema = await schemaOf(definitions, issueToken).catch((error: unknown) => {
    if (faults.length === 0 || !(error instanceof DefinitionError)) throw error;
    throw new DefinitionError([...faults, error.message].join('\n'));
  });
  if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
  return schema;
}

async function schemaOf(definitions: Definitions, issueToken: IssueToken): Promise<GraphQLSchema> {
  const { ownSchema } = definitions;
  if (ownSchema === undefined) return buildSchema(definitions, issueToken);
  const { readTypeDefs } = await import('./type-defs/type-defs.ts');
  const declared = readTypeDefs(ownSchema, definitions, issueToken, (taken) =>
    generatedSchema(definitions, new ApiNames(definitions.collections, taken)),
  );
  return buildSchema(definitions, issueToken, declared);
}
