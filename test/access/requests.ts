/** Random requests of a reader, through every kind of query. */
import * as fc from 'fast-check';
import type { OrderField } from '../../replica/query/filters/order.ts';
import { photoIds } from './photos.ts';
import type { Variables } from './worlds.ts';

export interface Request {
  readonly query: string;
  readonly variables: Variables;
  /** `after` is the cursor of this document. */
  readonly cursor?: { readonly id: string; readonly order: readonly OrderField[] } | undefined;
}

/** Of these, each document is in both sites or in neither. */
export const ids = ['a', 'b', 'c'];
/** Of these, a document that the reader does not see may be in one of them alone. */
export const looseIds = ['x'];

const anyId = fc.constantFrom(...ids, ...looseIds);
const knownId = fc.constantFrom(...ids);

const long = 'long '.repeat(60);
/** Cursors do not contain long texts, but look them up. */
const texts = fc.constantFrom('red', 'green', `${long}1`, `${long}2`, `${long}3`);
const numbers = fc.integer({ min: 0, max: 3 });
const owners = fc.constantFrom('ann', 'ann', 'bob', 'eve');

/** Other types than the definition has make writes fail. */
const anyType = fc.oneof(
  { weight: 3, arbitrary: numbers },
  { weight: 1, arbitrary: fc.constantFrom<unknown>('red', { deeper: 1 }, null) },
);

const photo = fc.constantFrom(...photoIds.map(($attachment) => ({ $attachment })), null);

export const fields = fc.record({
  owner: owners,
  keeper: owners,
  isPublic: fc.boolean(),
  team: numbers,
  text: texts,
  secret: anyType,
  note: texts,
  profile: fc.record({ name: texts, pin: anyType }),
  members: fc.dictionary(owners, fc.constant(true), { maxKeys: 2 }),
  photo,
  friend: anyId,
});

const fewFields = fc.oneof(
  fc.record({ owner: owners }),
  fc.record({ text: texts }),
  fc.record({ secret: numbers }),
  fc.record({ likes: numbers }),
  fc.record({ profile: fc.record({ pin: numbers }) }),
  fc.record({ photo }),
  fc.record({ friend: anyId }),
);
const manyFields = fc.record(
  {
    owner: owners,
    isPublic: fc.boolean(),
    team: numbers,
    text: texts,
    secret: numbers,
    profile: fc.record({ name: texts, pin: numbers }, { requiredKeys: [] }),
    likes: numbers,
    photo,
    friend: anyId,
  },
  { requiredKeys: [] },
);
const someFields = fc.oneof(fewFields, manyFields);

const paths = fc.constantFrom(
  ...['owner', 'isPublic', 'team', 'text', 'secret', 'profile', 'profile.name', 'profile.pin', 'members.ann', 'likes'],
  ...['_id', 'nothing', 'secret.deeper'],
);
const values = fc.oneof(owners, numbers, texts, fc.boolean(), anyId);

const fitting = fc.oneof(
  fc.record({ path: fc.constant('owner'), eq: owners }),
  fc.record({ path: fc.constantFrom('team', 'secret', 'profile.pin', 'likes'), lte: numbers }),
  fc.record({ path: fc.constantFrom('text', 'profile.name'), startsWith: fc.constantFrom('r', 'long', '') }),
  fc.record({ path: fc.constantFrom('text', 'note'), contains: fc.constant('RE'), mode: fc.constant('INSENSITIVE') }),
  fc.record({ path: fc.constantFrom('members.ann', 'secret', 'likes'), exists: fc.boolean() }),
);
const wild = fc.oneof(
  fc.record({ path: paths, eq: values }),
  fc.record({ path: paths, ne: values }),
  fc.record({ path: paths, gt: values }),
  fc.record({ path: paths, lte: values }),
  fc.record({ path: paths, in: fc.array(values, { maxLength: 3 }) }),
  fc.record({ path: paths, exists: fc.boolean() }),
  fc.record({ hasConflicts: fc.boolean() }),
);
const comparisons = fc.oneof({ weight: 3, arbitrary: fitting }, { weight: 1, arbitrary: wild });
const filters = fc.oneof(
  { weight: 4, arbitrary: comparisons },
  { weight: 1, arbitrary: fc.record({ and: fc.array(comparisons, { minLength: 1, maxLength: 2 }) }) },
  { weight: 1, arbitrary: fc.record({ or: fc.array(comparisons, { minLength: 1, maxLength: 2 }) }) },
  { weight: 1, arbitrary: fc.record({ not: comparisons }) },
);
const where = fc.option(filters, { nil: undefined, freq: 2 });
const search = fc.constantFrom(undefined, undefined, undefined, 'red', 'lo', 'long 1', 'green r');
const direction = fc.constantFrom('ASC' as const, 'DESC' as const);
const orders = fc.oneof(
  fc.record({ path: fc.constant('text'), direction }).map((order) => [order]),
  fc.array(fc.record({ path: paths, direction }), { maxLength: 2 }),
);
const sizes = fc.option(fc.integer({ min: 0, max: 3 }), { nil: undefined, freq: 2 });

const document = `_id id value secret: at(path: "secret") pin: at(path: "profile.pin") profile: at(path: "profile")
  updatedAt conflicts { path }`;
const item = `id _id owner secret likes profile { name pin } members photo { id } document { value updatedAt }
  friendId friend { _id owner secret photo { id } friendId } friends(orderBy: [{ text: ASC }], first: 2) { totalCount nodes { _id secret } }`;
const page = `totalCount pageInfo { hasNextPage hasPreviousPage startCursor endCursor } edges { cursor node { ${document} } }`;

const pages = fc
  .record({
    where,
    search,
    orderBy: orders,
    first: sizes,
    last: sizes,
    offset: sizes,
    cursor: fc.option(anyId, { nil: undefined, freq: 2 }),
  })
  .map(
    ({ cursor, offset, ...variables }): Request => ({
      query: `query ($where: Filter, $search: String, $orderBy: [Order!], $first: Int, $last: Int, $offset: Int, $after: String) {
      documents(collection: "items", where: $where, search: $search, orderBy: $orderBy, first: $first, last: $last, offset: $offset, after: $after) { ${page} } }`,
      variables: variables.last === undefined ? { ...variables, offset } : variables,
      cursor: cursor === undefined ? undefined : { id: cursor, order: orderOf(variables.orderBy) },
    }),
  );

const orderOf = (orderBy: readonly { readonly path: string; readonly direction: 'ASC' | 'DESC' }[]) =>
  orderBy.map(({ path, direction }) => ({ path: path.split('.'), direction }));

const typedFilters = fc.option(
  fc.oneof(
    fc.record({ secret: fc.record({ gt: numbers }) }),
    fc.record({ profile: fc.record({ pin: fc.record({ eq: numbers }) }) }),
    fc.record({ text: fc.record({ startsWith: fc.constant('long') }) }),
    fc.record({ likes: fc.record({ lt: numbers }) }),
    fc.record({ friend: fc.record({ is: fc.record({ secret: fc.record({ lt: numbers }) }) }) }),
    fc.record({ friend: fc.record({ is: fc.record({ owner: fc.record({ eq: owners }) }) }) }),
    fc.record({ friends: fc.record({ some: fc.record({ text: fc.record({ startsWith: fc.constant('long') }) }) }) }),
    fc.record({ friends: fc.record({ none: fc.record({ team: fc.record({ gt: numbers }) }) }) }),
  ),
  { nil: undefined },
);

const typedPages = fc
  .record({
    where: typedFilters,
    search,
    orderBy: fc.constantFrom([], [{ text: 'DESC' }], [{ secret: 'ASC' }], [{ profile: { pin: 'ASC' } }]),
  })
  .map(
    (variables): Request => ({
      query: `query ($where: ItemFilter, $search: String, $orderBy: [ItemOrder!]) { items(where: $where, search: $search, orderBy: $orderBy) { totalCount nodes { ${item} } } }`,
      variables,
    }),
  );

const globalId = (view: string, id: string) => Buffer.from(`${view}\nitems\n${id}`).toString('base64url');

const single = fc.oneof(
  anyId.map(
    (id): Request => ({
      query: `query ($id: ID!, $global: ID!, $nodes: [ID!]!) { document(collection: "items", id: $id) { ${document} } item(id: $global) { ${item} }
      node(id: $global) { id } nodes(ids: $nodes) { id ... on Document { value } } }`,
      variables: {
        id,
        global: globalId('typed', id),
        nodes: [...ids, ...looseIds].map((one) => globalId('document', one)),
      },
    }),
  ),
  fc.constant<Request>({
    query:
      '{ collections { name documentCount } replica { documentCount } documents(collection: "itens") { totalCount } }',
    variables: {},
  }),
);

const aggregated = fc.record({
  where,
  search,
  groupBy: fc.array(
    fc.oneof({ weight: 3, arbitrary: fc.constantFrom('team', 'text') }, { weight: 1, arbitrary: paths }),
    {
      maxLength: 2,
    },
  ),
  compute: fc.array(
    fc
      .tuple(fc.constantFrom('sum', 'avg', 'min', 'max', 'countValues'), paths)
      .map(([computation, path]) => ({ [computation]: path })),
    { maxLength: 2 },
  ),
  first: sizes,
});
const ofAggregate = {
  types: '$where: Filter, $search: String, $groupBy: [String!], $compute: [Computation!], $first: Int',
  values: 'collection: "items", where: $where, search: $search, groupBy: $groupBy, compute: $compute, first: $first',
};
const aggregates = fc.oneof(
  aggregated.map(
    (variables): Request => ({
      query: `query (${ofAggregate.types}) { aggregate(${ofAggregate.values}) { groupCount groups { key count values } } }`,
      variables,
    }),
  ),
  fc.constantFrom('team { sum }', 'secret { max }', 'likes { avg }').map(
    (computed): Request => ({
      query: `{ itemsAggregate(groupBy: [owner]) { groupCount groups { key { owner } count ${computed} } } }`,
      variables: {},
    }),
  ),
);

const attachments = fc.constantFrom(...photoIds).map(
  (id): Request => ({
    query: `query ($id: ID!) { attachment(id: $id) { id filename sha256 state base64 url } node(id: $id) { id } }`,
    variables: { id },
  }),
);

export const reads = fc.oneof(
  { weight: 5, arbitrary: pages },
  { weight: 2, arbitrary: typedPages },
  { weight: 2, arbitrary: single },
  { weight: 2, arbitrary: aggregates },
  { weight: 1, arbitrary: attachments },
);

const strategies = fc.constantFrom('MERGE', 'INSERT_IF_ABSENT', 'INSERT_DEFAULT_IF_ABSENT', 'UPDATE_DIFFERENT');
const set = (path: string, value: fc.Arbitrary<unknown>) =>
  fc.record({ set: fc.record({ path: fc.constant(path), value }) });
const operations = fc.array(
  fc.oneof(
    set('owner', owners),
    set('team', numbers),
    set('text', texts),
    set('secret', numbers),
    set('profile.pin', numbers),
    set('photo', photo),
    fc.constantFrom(
      { increment: { path: 'likes', by: 1 } },
      { remove: { path: 'team' } },
      { remove: { path: 'secret' } },
    ),
    fc.record({ set: fc.record({ path: paths, value: values }) }),
    fc.record({ remove: fc.record({ path: paths }) }),
    fc.record({ increment: fc.record({ path: paths, by: numbers }) }),
    fc.record({ replaceWithCounter: fc.record({ path: paths }) }),
  ),
  { minLength: 1, maxLength: 2 },
);

/** A field of a mutation, with the names of its variables made unique by an index. */
type Part = (index: number) => { readonly types: string; readonly field: string; readonly variables: Variables };

const parts: fc.Arbitrary<Part> = fc.oneof(
  fc.tuple(knownId, someFields, strategies).map(
    ([_id, some, strategy]): Part =>
      (index) => ({
        types: `$d${index}: JSON!`,
        field: `m${index}: upsert(collection: "items", document: $d${index}, strategy: ${strategy}) { document { ${document} } }`,
        variables: { [`d${index}`]: { _id, ...some } },
      }),
  ),
  fc.tuple(knownId, someFields).map(
    ([_id, some]): Part =>
      (index) => ({
        types: `$d${index}: ItemInput!`,
        field: `m${index}: upsertItem(item: $d${index}) { item { ${item} } }`,
        variables: { [`d${index}`]: { _id, ...some } },
      }),
  ),
  fc.constantFrom(...photoIds).map(
    (id): Part =>
      (index) => ({
        types: `$p${index}: ID!`,
        field: `m${index}: fetchAttachment(id: $p${index}) { status attachment { id } }`,
        variables: { [`p${index}`]: id },
      }),
  ),
  fc.tuple(anyId, operations).map(
    ([id, some]): Part =>
      (index) => ({
        types: `$o${index}: [UpdateOperation!]!`,
        field: `m${index}: update(collection: "items", id: "${id}", operations: $o${index}) { document { ${document} } }`,
        variables: { [`o${index}`]: some },
      }),
  ),
  fc.tuple(filters, operations).map(
    ([filter, some]): Part =>
      (index) => ({
        types: `$w${index}: Filter!, $o${index}: [UpdateOperation!]!`,
        field: `m${index}: updateMany(collection: "items", where: $w${index}, operations: $o${index}) { documents { ${document} } }`,
        variables: { [`o${index}`]: some, [`w${index}`]: filter },
      }),
  ),
  // The token of an answer tells whether something is evicted there, until somebody writes it again.
  fc.oneof(fc.tuple(anyId, fc.constant('remove')), fc.tuple(knownId, fc.constant('evict'))).map(
    ([id, how]): Part =>
      (index) => ({
        types: '',
        field: `m${index}: ${how}(collection: "items", id: "${id}") { ids deletedIds }`,
        variables: {},
      }),
  ),
  filters.map(
    (filter): Part =>
      (index) => ({
        types: `$w${index}: Filter!`,
        field: `m${index}: removeMany(collection: "items", where: $w${index}) { ids }`,
        variables: { [`w${index}`]: filter },
      }),
  ),
);

export const writes = fc.array(parts, { minLength: 1, maxLength: 2 }).map((some): Request => {
  const made = some.map((part, index) => part(index));
  const types = made.map((part) => part.types).filter((text) => text !== '');
  return {
    query: `mutation ${types.length > 0 ? `(${types.join(', ')})` : ''} { ${made.map(({ field }) => field).join(' ')} }`,
    variables: Object.assign({}, ...made.map((part) => part.variables)),
  };
});

const live = `initial merged nodes { ${document} } inserted { index node { _id } } updated { index node { _id } }
  removed { index _id reason } moved { _id from to }`;

export const subscriptions = fc.oneof(
  fc.record({ where }).map(
    (variables): Request => ({
      query: `subscription ($where: Filter, $after: CausalToken) { documents(collection: "items", where: $where, after: $after) {
        initial merged inserted { node { ${document} } } updated { node { ${document} } } removed { _id reason } } }`,
      variables,
    }),
  ),
  fc.record({ where, search, orderBy: orders, first: sizes }).map(
    (variables): Request => ({
      query: `subscription ($where: Filter, $search: String, $orderBy: [Order!], $first: Int, $after: CausalToken) {
      documents(collection: "items", where: $where, search: $search, orderBy: $orderBy, first: $first, after: $after) { ${live} } }`,
      variables,
    }),
  ),
  aggregated.map(
    (variables): Request => ({
      query: `subscription (${ofAggregate.types}, $after: CausalToken) { aggregate(${ofAggregate.values}, after: $after) {
        initial merged groups { key count values } changed { key count values } removed } }`,
      variables,
    }),
  ),
  typedFilters.map(
    (filter): Request => ({
      query: `subscription ($where: ItemFilter, $after: CausalToken) { items(where: $where, after: $after) {
        initial merged totalCount nodes { ${item} } updated { index } removed { index _id reason } } }`,
      variables: { where: filter },
    }),
  ),
  anyId.map(
    (id): Request => ({
      query: `subscription ($id: ID!, $after: CausalToken) { document(collection: "items", id: $id, after: $after) { initial merged document { ${document} } } }`,
      variables: { id },
    }),
  ),
  fc.constant<Request>({
    query: `subscription ($after: CausalToken) { transactions(after: $after) { replica position committedAt changes {
      collection _id kind paths document { ${document} } } } }`,
    variables: {},
  }),
);

export const changes = fc.record({ where, first: fc.integer({ min: 1, max: 4 }) }).map(
  (variables): Request => ({
    query: `query ($where: Filter, $first: Int, $after: CausalToken) { changes(collection: "items", where: $where, first: $first, after: $after) {
    initial documents { ${document} } removed { id _id } token hasMore } }`,
    variables,
  }),
);
