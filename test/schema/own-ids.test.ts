/** The field `id` of an app may have any type. Only `ID!` keeps the interface `Node`. */
import { assertObjectType, validateSchema } from 'graphql';
import { describe, expect, it } from 'vitest';
import { collectionsIn } from '../../cli/check/shown-collections.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, defineCollections, int, string } from '../../definitions/language.ts';
import { appSchema } from '../../schema/app-schema.ts';
import { buildSchema } from '../../schema/schema.ts';
import { subgraphSdl } from '../../schema/subgraph-sdl.ts';
import { openApi, textAt } from './api.ts';

const definitionsWith = (type: 'Int' | 'String' | 'ID', nullable: boolean, options: object = {}) =>
  checkDefinitions(
    defineCollections(
      { topics: collection('Topic', { number: int() }), tags: collection('Tag', { name: string() }) },
      {
        ...options,
        extend(builder) {
          builder.objectField('Topic', 'id', (t) => t.field({ type, nullable, resolve: ({ number }) => number ?? 0 }));
        },
      },
    ),
  );

const create = 'mutation { createTopic(topic: { _id: "t", number: 7 }) { topic { id derivedId } } }';

describe.each([
  { type: 'Int', nullable: false, id: 7, interfaces: [] },
  { type: 'Int', nullable: true, id: 7, interfaces: [] },
  { type: 'String', nullable: false, id: '7', interfaces: [] },
  { type: 'ID', nullable: true, id: '7', interfaces: [] },
  { type: 'ID', nullable: false, id: '7', interfaces: ['Node'] },
] as const)('an id of the type $type, nullable: $nullable', ({ type, nullable, id, interfaces }) => {
  it('gives a valid schema, also for users, and leaves other types their interface', () => {
    const whole = buildSchema(definitionsWith(type, nullable, { api: { generic: false } }));

    for (const schema of [whole, appSchema(whole)]) {
      expect(validateSchema(schema)).toEqual([]);
      expect(assertObjectType(schema.getType('Topic')).getInterfaces().map(String)).toEqual(interfaces);
      expect(assertObjectType(schema.getType('Tag')).getInterfaces().map(String)).toEqual(['Node']);
    }
    expect(collectionsIn(whole).map((shown) => shown.type)).toContain('Topic');
  });

  it('shows in queries and live queries, and `node` finds only what is a Node', async () => {
    await using api = await openApi(definitionsWith(type, nullable));
    await using live = await api.subscribe('subscription { topics { inserted { node { id } } } }');
    await live.next();

    const globalId = textAt(await api.run(create), 'createTopic.topic.derivedId');

    const node = interfaces.length > 0 ? { id } : null;
    const lookups = 'query ($id: ID!) { topic(id: $id) { id } node(id: $id) { id } nodes(ids: [$id]) { id } }';
    expect(await api.run(lookups, { id: globalId })).toEqual({ topic: { id }, node, nodes: [node] });
    expect(await live.next()).toEqual({ topics: { inserted: [{ node: { id } }] } });
  });
});

it('is no key of a subgraph, unless it is an ID', () => {
  const definitions = definitionsWith('Int', false, { federation: true });

  const sdl = subgraphSdl(buildSchema(definitions), definitions);

  expect(sdl).toContain('type Topic @key(fields: "_id") {');
  expect(sdl).toContain('type Tag implements Node @key(fields: "id") @key(fields: "_id") {');
});
