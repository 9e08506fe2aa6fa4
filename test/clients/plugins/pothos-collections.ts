/** Published Pothos plugins, in a file that the server loads. The compiler checks their options here. */
import ErrorsPlugin from '@pothos/plugin-errors';
import ScopeAuthPlugin from '@pothos/plugin-scope-auth';
import SimpleObjectsPlugin from '@pothos/plugin-simple-objects';
import ValidationPlugin from '@pothos/plugin-validation';
import { collection, defineCollections, signedIn, string } from 'tideline';
import { z } from 'zod';

declare module 'tideline' {
  interface ResolverTypes {
    AuthScopes: { staff: boolean };
  }
}

class TakenError extends Error {}

export default defineCollections(
  { notes: collection('Note', { title: string() }, { access: { read: signedIn, create: signedIn } }) },
  {
    pothos: {
      plugins: [ScopeAuthPlugin, ErrorsPlugin, ValidationPlugin, SimpleObjectsPlugin],
      scopeAuth: { authScopes: ({ principal }) => ({ staff: principal.subject === 'ann' }) },
    },
    extend(builder, { reader, transaction }) {
      builder.objectType(TakenError, { name: 'Taken', fields: (t) => ({ message: t.exposeString('message') }) });
      const Size = builder.simpleObject('Size', { fields: (t) => ({ letters: t.int() }) });
      builder.objectField('Note', 'size', (t) =>
        t.field({
          type: Size,
          nullable: true,
          authScopes: { staff: true },
          resolve: ({ title }) => ({ letters: title?.length ?? 0 }),
        }),
      );
      builder.mutationField('addNote', (t) =>
        t.field({
          type: 'Note',
          errors: { types: [TakenError] },
          args: { title: t.arg.string({ required: true, validate: z.string().min(3) }) },
          resolve(_, { title }, context) {
            if (reader(context).get('notes', title)) throw new TakenError(`${title} exists`);
            return transaction(context, ({ upsert }) => upsert('notes', { _id: title, title }));
          },
        }),
      );
    },
  },
);
