/** The names and kinds of the fields of a collection, by which a program far from the definitions reads a file. */
import type { Principal } from '../../access/principal.ts';
import { isGranted } from '../../access/rule-list.ts';
import type { ApiOptions, CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import type { Rule } from '../../definitions/rules.ts';
import { shownFields } from '../../definitions/shown.ts';
import { isClosed } from '../../definitions/strict.ts';
import { ignoresCase, uniqueKeysOf } from '../../definitions/unique-keys.ts';

const formatOf = (field: FieldDefinition) => (field.kind === 'string' && field.format ? { format: field.format } : {});

function reservesOf(field: FieldDefinition) {
  const source = field.kind === 'int' ? field.serverValue?.source : undefined;
  return source?.kind === 'sequence' && source.reserve !== undefined ? { reserves: true } : {};
}

const detailsOf = (field: FieldDefinition) => ({ ...formatOf(field), ...reservesOf(field) });

/** The unique keys by which an import can match its rows: those of top-level fields that a writer chooses. */
function uniqueKeysIn(definition: CollectionDefinition) {
  const uniqueKeys = uniqueKeysOf(definition)
    .filter(({ fields, isSequence }) => !isSequence && fields.every(({ path }) => path.length === 1))
    .map(({ fields }) => ({ keys: fields.flatMap(({ path }) => path), ignoresCase: fields.some(ignoresCase) }));
  return uniqueKeys.length === 0 ? {} : { uniqueKeys };
}

/**
 * Where the schema is closed, a user learns only the fields that they may read, of a collection in which a rule lets
 * them read or write. Any other collection looks like one without a definition.
 * @param access who may ask: whether this principal may read the whole schema, and whether users may
 *   send own operations
 * @param api the site's options
 */
export function fieldsAnswer(
  definition: CollectionDefinition | undefined,
  { subject, roles }: Principal,
  access: { readonly seesSchema: boolean; readonly isTrustedOnly: boolean },
  api: Pick<ApiOptions, 'generated'>,
): object {
  if (definition === undefined) return { fields: null };
  if (access.seesSchema)
    return {
      fields: shownFields(definition.fields, [], detailsOf),
      ...uniqueKeysIn(definition),
      ...(isClosed(definition, api) && { isClosed: true }),
    };
  const applies = ({ grantee }: Pick<Rule, 'grantee'>) => isGranted(grantee, { isSignedIn: true, roles });
  const { read = [], create = [], update = [] } = definition.access ?? {};
  const hasRule = [...read, ...create, ...update].some(applies);
  const isShown = subject !== undefined && !access.isTrustedOnly && hasRule;
  const hidden = (definition.fieldRules ?? [])
    .filter(({ read }) => read?.some(applies) === false)
    .map(({ path }) => path);
  return { fields: isShown ? shownFields(definition.fields, hidden, detailsOf) : null };
}
