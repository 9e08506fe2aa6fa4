/** Says which `read` rule each concealed field needs, so that the app's resolvers keep working. */
import type { GraphQLSchema } from 'graphql';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { noRules } from '../definitions/rules.ts';
import { serverFieldsOf } from '../definitions/server-fields.ts';
import { narrowForUsers } from './app-schema.ts';
import { type ConcealedField, concealedFields } from './concealed-fields.ts';
import { guardInWords, likelyRuleOf } from './guards.ts';
import { type ResolverWords, resolverWordsIn } from './resolver-texts.ts';

const aboutRules = [
  "A field's read rule stands in its options, as in string({ read: [] }), and binds resolvers too:",
  '  read: []      only the admin, and asAdmin() in a server resolver, can read and write the field',
  '  read: anyone  whoever may read the document, also on their device',
  "If a resolver picks documents by such a field, move that filter into the collection's read rule, which can test any field",
];

export function exposedFields(
  whole: GraphQLSchema,
  definitions: Definitions,
  collections: readonly CollectionDefinition[],
): readonly string[] {
  if (definitions.ownSchema === undefined && definitions.extend === undefined) return [];
  const schema = narrowForUsers(whole);
  const resolvers = resolverWordsIn(schema);
  const faults = collections.flatMap((definition) =>
    concealedFields({ schema, definitions, definition })
      .filter(({ concealment }) => concealment.kind === 'guarded' || (definition.access ?? noRules).read.length > 0)
      .map((field) => {
        const place = `collection ${JSON.stringify(definition.name)}, field ${field.path.join('.')}`;
        return `${place}: ${problemOf(field, definition, resolvers)}`;
      }),
  );
  return faults.length === 0 ? [] : [...new Set(faults), ...aboutRules];
}

function problemOf(
  { concealment, names }: ConcealedField,
  definition: CollectionDefinition,
  resolvers: readonly ResolverWords[],
): string {
  switch (concealment.kind) {
    case 'guarded': {
      const { guard } = concealment;
      return `${guardInWords(guard)} guards the resolver, but does not guard the sync, by which devices get the stored value: add read: ${likelyRuleOf(guard)}, or another rule that admits the same users`;
    }
    case 'replaced':
      return `the resolver of ${concealment.field} decides what users see, but devices sync the stored value: add read: ${ownerRuleOf(definition)} for its owner, or read: anyone if it is no secret`;
    case 'lacking': {
      const users = resolvers.filter(({ words }) => names.some((name) => words.has(name)));
      return `the type ${concealment.type} lacks ${concealment.member}, but devices sync it: ${remedyFor(users, definition)}`;
    }
  }
}

/** @param users the resolvers that seem to use the field */
function remedyFor(users: readonly ResolverWords[], definition: CollectionDefinition): string {
  const onDevices = users.find(({ isShared }) => isShared);
  if (onDevices)
    return `${onDevices.name} seems to need it there, so add read: anyone if it is no secret, or read: ${ownerRuleOf(definition)} for its owner`;
  if (users.length === 0) return 'add read: []';
  const names = users.map(({ name }) => name).join(', ');
  return `add read: [], and let ${names} use it through asAdmin(). If it is no secret, add read: anyone instead`;
}

/** A document belongs to the user whose id the server has stored in it, or else to the user with its `_id`. */
function ownerRuleOf(definition: CollectionDefinition): string {
  const author = serverFieldsOf(definition).find(
    ({ path, on, source }) =>
      path.length === 1 && on === 'create' && source.kind === 'claim' && source.path[0] === 'sub',
  );
  return `signedIn({ ${author?.field.renamed ?? author?.path[0] ?? '_id'}: { eq: claim('sub') } })`;
}
