/** The resolver of `_entities`: the documents that a gateway names by their type and key. */
import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { utf8Length } from '../../common/utf8.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { mapped } from '../../replica/environment/turns.ts';
import { typedDocument } from '../complete.ts';
import { decodeGlobalId } from '../global-ids.ts';
import type { TypedDocument } from '../nodes.ts';
import type { SharedContext } from '../shared-context.ts';
import { isTypedInput } from './filters.ts';

/** Each is a read, and perhaps several more for a rule. */
const documentsAtOnce = 64;

const isId = (text: string): boolean => utf8Length(text) <= documentLimits.idBytes && /^\P{Cs}+$/u.test(text);

/** A missing document, a hidden one and an id that no document can have all give null. */
export function entitiesOf(collections: readonly CollectionDefinition[]) {
  const byType = new Map<unknown, CollectionDefinition>(collections.map((one) => [one.type, one]));

  function check(given: unknown, place: number) {
    const argument = `representations.${place}`;
    if (!isTypedInput(given)) throw new BadUserInputError(argument, 'must be an object with __typename, and id or _id');
    const definition = byType.get(given.__typename);
    if (definition === undefined)
      throw new BadUserInputError(`${argument}.__typename`, 'must be the type of a collection of this subgraph');
    const key = given._id ?? given.id;
    // GraphQL takes integers for ids.
    if (typeof key !== 'string' && !Number.isSafeInteger(key))
      throw new BadUserInputError(argument, 'needs the id or the _id of a document, as a string');
    // Unlike in arguments, the global id comes first: no document may take the place of another by its `_id`.
    const global = key === given._id ? undefined : decodeGlobalId(String(key));
    return { definition, id: global?.collection === definition.name ? global.id : String(key) };
  }

  return (_: unknown, args: { readonly representations: readonly unknown[] }, context: SharedContext) => {
    const { length } = args.representations;
    if (length > queryLimits.pageSize)
      throw new BadUserInputError(
        'representations',
        `may have at most ${queryLimits.pageSize} members: ask in batches`,
      );
    const find = (given: unknown, place: number): TypedDocument | undefined => {
      const { definition, id } = check(given, place);
      const document = isId(id) ? context.reader.get(definition.name, id) : undefined;
      if (document !== undefined) context.memory.hold(document);
      return typedDocument(definition, document);
    };
    return context.turns.run(mapped(args.representations, find, documentsAtOnce));
  };
}
