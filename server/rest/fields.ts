/** The names and kinds of the fields of a collection, by which a program far from the definitions reads a file. */
import type { Principal } from '../../access/principal.ts';
import { isGranted } from '../../access/rights-by-rules.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import type { Grantee } from '../../definitions/rules.ts';

type Sees = (grantee: Grantee) => boolean;

/**
 * Where the schema is closed, a user learns only the fields that they may read, of a collection in which a rule lets
 * them read or write. Any other collection looks like one without a definition.
 * @param access who may ask: whether this principal may read the whole schema, and whether users may
 *   send own operations
 */
export function fieldsAnswer(
  definition: CollectionDefinition | undefined,
  { subject, roles }: Principal,
  access: { readonly seesSchema: boolean; readonly isTrustedOnly: boolean },
): object {
  if (definition === undefined) return { fields: null };
  if (access.seesSchema) return { fields: shownFields(definition.fields, () => true) };
  const sees: Sees = (grantee) => isGranted(grantee, { isSignedIn: true, roles });
  const { read = [], create = [], update = [] } = definition.access ?? {};
  const hasRule = [...read, ...create, ...update].some(({ grantee }) => sees(grantee));
  const isShown = subject !== undefined && !access.isTrustedOnly && hasRule;
  return { fields: isShown ? shownFields(definition.fields, sees) : null };
}

const shownFields = (fields: FieldDefinitions, sees: Sees): object =>
  Object.fromEntries(
    Object.entries(fields)
      .filter(([, { read }]) => read === undefined || sees(read))
      .map(([name, field]) => [name, shownField(field, sees)]),
  );

const shownField = (field: FieldDefinition, sees: Sees): object => ({
  kind: field.kind,
  renamed: field.renamed,
  ...('values' in field && { values: field.values }),
  ...('of' in field && { of: shownField(field.of, sees) }),
  ...('fields' in field && { fields: shownFields(field.fields, sees) }),
});
