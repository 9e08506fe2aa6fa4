/** Rows and boxes that refer to each other, by generated fields, by those of an SDL, and by resolvers. */
import {
  collection,
  counter,
  defineCollections,
  json,
  reference,
  setOf,
  string,
} from '../../../definitions/language.ts';

const fields = {
  title: string(),
  parts: json(),
  box: reference('boxes', { reverse: 'rows', onRemove: 'removeDependents' }),
  next: reference('rows'),
};

const ofBox = { stock: counter({ min: 0 }), likes: counter(), favourites: setOf(reference('rows')) };

export default defineCollections(
  { boxes: collection('Box', ofBox), rows: collection('Row', fields) },
  {
    typeDefs: /* GraphQL */ `
      type Row { siblings: [Row!]! awaited: [Row!]! }
      type Query { allRows: [Row!]! found(offset: Int!): [Row!]! foundLater(offset: Int!): [Row!]! paged: Int! }
    `,
    api: { generated: true, generic: true },
    resolvers: {
      Query: {
        allRows: (_, __, { find }) => find('rows', { first: 90 }),
        found: (_, { offset }, { find }) => find('rows', { first: 5, offset }),
      },
      Row: { siblings: (_, __, { find }) => find('rows', { first: 90 }) },
    },
    serverResolvers: {
      Query: {
        foundLater: async (_, { offset }, { reader }) => await reader().find('rows', { first: 5, offset }),
        async paged(_, __, { reader }) {
          for (let offset = 0; ; offset += 5) {
            const { length } = await reader().find('rows', { first: 5, offset });
            if (length < 5) return offset + length;
          }
        },
      },
      Row: { awaited: async (row: object) => Array.from({ length: 90 }, () => row) },
    },
  },
);
