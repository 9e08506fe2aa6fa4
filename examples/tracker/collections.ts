/** The whole backend. Its parts are in the folder `server`. */
import { defineCollections } from 'tideline';
import { resolvers } from './resolvers.ts';
import { accounts } from './server/accounts.ts';
import { collections } from './server/data.ts';
import { descriptions, mail } from './server/sinks.ts';

export default defineCollections(collections, {
  history: { days: 30 },
  extend(builder, tools) {
    const { shared } = tools;
    accounts?.(builder, tools);
    builder.queryField('me', (t) => t.field({ type: 'User', nullable: true, resolve: shared(resolvers.Query.me) }));
    builder.objectField('Comment', 'isMine', (t) => t.boolean({ resolve: shared(resolvers.Comment.isMine) }));
    builder.objectField('Upload', 'isMine', (t) => t.boolean({ resolve: shared(resolvers.Upload.isMine) }));
  },
  sinks: { mail, descriptions },
});
