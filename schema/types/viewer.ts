/** Adds to the schema who sends a request, and how an admin ends the sessions of a subject. */

import type { Json } from '../../replica/values/json.ts';
import { grants } from '../../resolvers/sync/grants.ts';
import { lossVerdicts } from '../../resolvers/sync/loss-verdicts.ts';
import * as viewer from '../../resolvers/viewer.ts';
import type { Builder } from '../builder/builder.ts';

export function addViewer(builder: Builder): void {
  builder.objectType('Viewer', {
    description: 'Who the server takes you for.',
    fields: (t) => ({
      subject: t.exposeID('subject', { nullable: true, description: 'Null where nobody is signed in.' }),
      roles: t.exposeStringList('roles', { description: 'The roles that the token and documents give.' }),
      isAdmin: t.exposeBoolean('isAdmin', { description: 'True for the holder of the admin secret.' }),
      expiresAt: t.expose('expiresAtMilliseconds', {
        type: 'DateTime',
        nullable: true,
        description: 'When the token that was shown expires.',
      }),
      idempotencyStamp: t.string({
        description:
          'Ask for it before the first attempt of a write, and send it as `Idempotency-Since` with each: the write is then refused, and not applied twice, if its key has expired.',
        resolve: viewer.idempotencyStamp,
      }),
      grants: t.stringList({
        description: 'For `tideline/client`: hashes of what your rights rest on. If one goes, it drops stored values.',
        resolve: grants,
      }),
      lossVerdicts: t.field({
        type: 'JSON',
        description: 'For `tideline/client`, after a restore: says for each row whether the site has lost it.',
        args: {
          collection: t.arg.string({ required: true, description: 'The name of the collection.' }),
          token: t.arg({ type: 'CausalToken', required: true, description: 'The `lostToken` that `sync` gave.' }),
          rows: t.arg({ type: ['JSON'], required: true, description: 'The values that the device had.' }),
        },
        // Verdicts are JSON, but their interface has no index signature.
        resolve: async (_, args, context) => (await lossVerdicts(args, context)) as Json,
      }),
    }),
  });

  builder.queryFields((t) => ({
    viewer: t.field({
      type: 'Viewer',
      description: 'Who sends this request, as far as the server knows.',
      resolve: viewer.viewer,
    }),
  }));

  builder.mutationFields((t) => ({
    endSessions: t.boolean({
      description:
        'Tokens of this subject that were issued until now are refused, at every replica; its sockets are closed. Admin only.',
      args: { subject: t.arg.id({ required: true, description: 'The `sub` of the tokens.' }) },
      resolve: viewer.endSessions,
    }),
  }));
}
