/** Adds the fields that a gateway asks of a subgraph. Source: Apollo Federation Subgraph Specification. */
import type { GraphQLSchema } from 'graphql';
import { memoized } from '../common/memoized.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { scalars } from '../resolvers/scalars.ts';
import { entitiesOf } from '../resolvers/typed/entities.ts';
import type { Builder } from './builder/builder.ts';
import type { SharedTypes } from './collections/shared-types.ts';
import { entityCollections, subgraphSdl } from './subgraph-sdl.ts';

export function addFederation(builder: Builder, definitions: Definitions, types: SharedTypes): void {
  const sdlOf = memoized((schema: GraphQLSchema) => subgraphSdl(schema, definitions));
  const service = builder.objectRef<GraphQLSchema>('_Service').implement({
    description: 'This subgraph.',
    fields: (t) => ({ sdl: t.string({ description: 'Its schema, for composition.', resolve: (one) => sdlOf(one) }) }),
  });
  builder.queryField('_service', (t) =>
    t.field({
      type: service,
      description: 'For gateways. Whoever may use introspection may read it.',
      extensions: { readsSchema: true },
      resolve: (_, __, ___, { schema }) => schema,
    }),
  );

  const collections = entityCollections(definitions);
  // A union needs a member.
  if (collections.length === 0) return;
  const entity = builder.unionType('_Entity', {
    description: 'A document of any collection.',
    types: collections.map(({ name }) => types.of(name).document),
    resolveType: ({ definition }) => definition.type,
  });
  builder.scalarType('_Any', { description: 'An object with `__typename`, and `id` or `_id`.', ...scalars.JSON });
  builder.queryField('_entities', (t) =>
    t.field({
      type: [entity],
      nullable: { list: false, items: true },
      description: 'For gateways. The documents in the order given; null for one that is missing or hidden.',
      args: { representations: t.arg({ type: ['_Any'], required: true, description: 'What names the documents.' }) },
      resolve: entitiesOf(collections),
    }),
  );
}
