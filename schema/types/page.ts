/** Adds pages of documents to the schema, as Relay's connections. */
import * as documents from '../../resolvers/documents.ts';
import type { Builder } from '../builder/builder.ts';
import { generic, type Shown } from '../builder/shown.ts';

export function addPage(builder: Builder): void {
  builder.objectType('PageInfo', {
    description: 'The place of a page in its result.',
    fields: (t) => ({
      hasNextPage: t.boolean({
        description: 'Whether there are documents after the page.',
        resolve: documents.hasNextPage,
      }),
      hasPreviousPage: t.boolean({
        description: 'Whether there are documents before the page.',
        resolve: documents.hasPreviousPage,
      }),
      startCursor: t.string({
        nullable: true,
        description: 'The cursor of the first document; null on an empty page.',
        resolve: documents.startCursor,
      }),
      endCursor: t.string({
        nullable: true,
        description: 'The cursor of the last document; null on an empty page.',
        resolve: documents.endCursor,
      }),
    }),
  });
  addConnection(builder, generic, 'DocumentEdge', builder.objectRef('DocumentConnection'));
}

/** Adds the type of a page, and that of its edges. */
export function addConnection(
  builder: Builder,
  { type, of }: Shown,
  edgeName: string,
  connection: ReturnType<typeof builder.objectRef<documents.Connection>>,
): void {
  const edge = builder.objectRef<documents.Edge>(edgeName).implement({
    description: 'A document of a page, with its cursor.',
    fields: (t) => ({
      cursor: t.string({ description: 'A cursor for `after` and `before`.', resolve: documents.cursor }),
      node: t.field({ type, description: 'The document.', resolve: ({ document }) => of(document) }),
    }),
  });
  connection.implement({
    description: "A page of documents, as one of Relay's connections.",
    fields: (t) => ({
      edges: t.field({
        type: [edge],
        description: 'The documents of the page with their cursors.',
        resolve: documents.edges,
      }),
      nodes: t.field({
        type: [type],
        description: 'The documents of the page.',
        resolve: (page) => page.documents.map(of),
      }),
      pageInfo: t.field({
        type: 'PageInfo',
        description: 'The place of the page in the result.',
        resolve: (page) => page,
      }),
      totalCount: t.int({ description: 'How many documents match, whatever the page.', resolve: documents.totalCount }),
    }),
  });
}
