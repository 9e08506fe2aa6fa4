/** Rows and boxes that refer to each other, by generated fields, by those of an SDL, and by resolvers. */
import { collection, counter, defineCollections, json, reference, string } from '../../../definitions/language.ts';

const fields = {
  title: string(),
  parts: json(),
  box: reference('boxes', { reverse: 'rows' }),
  next: reference('rows'),
};

export default defineCollections(
  { boxes: collection('Box', { stock: counter({ min: 0 }), likes: counter() }), rows: collection('Row', fields) },
  {
    typeDefs: /* GraphQL */ `
      type Row { siblings: [Row!]! awaited: [Row!]! }
      type Query { allRows: [Row!]! }
    `,
    api: { generated: true, generic: true },
    resolvers: {
      Query: { allRows: (_, __, { find }) => find('rows', { first: 90 }) },
      Row: { siblings: (_, __, { find }) => find('rows', { first: 90 }) },
    },
    serverResolvers: { Row: { awaited: async (row: object) => Array.from({ length: 90 }, () => row) } },
  },
);
