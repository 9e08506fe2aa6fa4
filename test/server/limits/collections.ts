/** A field for each limit of an index, and a custom resolver that writes to them. */
import { collection, defineCollections, int, list, mapOf, setOf, string } from '../../../definitions/language.ts';

const fields = {
  title: string(),
  labels: setOf(string(), { index: true }),
  tags: list(string(), { index: true }),
  votes: mapOf(int(), { index: true }),
  topics: setOf(string()),
  unindexed: setOf(string()),
};

export default defineCollections(
  { things: collection('Thing', fields, { search: ['title', 'topics'] }) },
  {
    api: { generic: true },
    extend(builder, { transaction }) {
      const Line = builder.inputType('Line', { fields: (t) => ({ text: t.string() }) });
      builder.queryField('countLines', (t) =>
        t.int({ args: { documents: t.arg({ type: [Line] }) }, resolve: (_, { documents }) => documents?.length ?? 0 }),
      );
      builder.mutationField('note', (t) =>
        t.string({
          args: { title: t.arg.string(), labels: t.arg.stringList() },
          resolve: (_, { title, labels }, context) =>
            transaction(context, (writer) => writer.upsert('things', { title: title ?? '', labels: labels ?? [] }))._id,
        }),
      );
    },
  },
);
