/** Adds the mutation that `tideline migrate` sends. */
import { type MigratedDocument, migrateDocuments } from '../../resolvers/migration.ts';
import type { Builder } from '../builder/builder.ts';

export function addMigration(builder: Builder): void {
  const migrated = builder.objectRef<MigratedDocument>('MigratedDocument').implement({
    description: 'A document that `migrate` has changed, or has failed for.',
    fields: (t) => ({
      _id: t.exposeID('id', { description: 'The id in the collection.' }),
      problem: t.exposeString('problem', { nullable: true, description: 'Why it stays as it is; null if it changed.' }),
      clearedFields: t.stringList({
        description: 'With `warnings`, the fields that lost their values.',
        resolve: ({ clearedFields = [] }) => [...clearedFields],
      }),
      isWarning: t.exposeBoolean('isWarning', { description: 'Whether `problem` only names a field to check.' }),
    }),
  });

  builder.mutationFields((t) => ({
    migrateDocuments: t.field({
      type: [migrated],
      description:
        "Runs a collection's `migrate` over stored documents. A migrated value merges like the edit that it came from. Admin only.",
      args: {
        collection: t.arg.string({ required: true, description: 'A collection that has a definition.' }),
        ids: t.arg.idList({ required: true, description: 'The `_id`s. Missing documents are passed over.' }),
        defaults: t.arg.boolean({
          description: 'Stores the defaults that the documents read, instead of running `migrate`.',
        }),
        warnings: t.arg.boolean({
          description: 'Also lists each field that may have missed a later edit of its deprecated field.',
        }),
      },
      resolve: migrateDocuments,
    }),
  }));
}
