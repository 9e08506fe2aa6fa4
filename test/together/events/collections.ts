/** Notifications, and posts of teams, with the subscriptions that existing servers have. */
import type { DocumentOf } from '../../../definitions/document-types.ts';
import {
  claim,
  collection,
  defineCollections,
  int,
  reference,
  role,
  signedIn,
  string,
} from '../../../definitions/language.ts';

const me = { eq: claim('sub') };
const owner = { onRemove: 'removeDependents' } as const;
const whole = { write: true } as const;

const model = {
  notifications: collection(
    'Notification',
    { user: string(), text: string(), oldId: int({ was: 'id' }) },
    { access: { read: signedIn, create: signedIn, remove: signedIn } },
  ),
  teams: collection('Team', { leader: string() }, { access: { read: signedIn({ leader: me }) } }),
  posts: collection(
    'Post',
    {
      title: string(),
      author: string(),
      team: reference('teams', owner),
      flag: string({ read: role('moderator') }),
      draft: string({ read: signedIn({ author: me }) }),
    },
    { access: { read: [signedIn({ author: me }), signedIn({ team: { is: { leader: me } } }), role('moderator')] } },
  ),
};

interface Change {
  readonly operation: string;
  readonly notification: DocumentOf<typeof model.notifications>;
}

export default defineCollections(model, {
  api: { generic: true },
  spokes: { shop: { notifications: whole, teams: whole, posts: whole } },
  extend(builder, { events, asAdmin }) {
    const removal = builder.objectRef<{ readonly _id: string; readonly id: string }>('Removal').implement({
      fields: (t) => ({ id: t.exposeID('id'), _id: t.exposeID('_id') }),
    });
    const change = builder.objectRef<Change>('NotificationChange').implement({
      fields: (t) => ({
        operation: t.exposeString('operation'),
        notification: t.expose('notification', { type: 'Notification' }),
      }),
    });
    builder.subscriptionFields((t) => ({
      postDeleted: t.field({
        type: 'Post',
        subscribe: (_, __, context) => events(context, 'posts', 'removed'),
        resolve: (post) => post,
      }),
      filteredBy: t.id({
        args: { flag: t.arg.string({ required: true }) },
        subscribe: (_, { flag }, context) => events(context, 'posts', 'removed', (post) => post.flag === flag),
        resolve: ({ _id }) => _id,
      }),
      myNotifications: t.field({
        type: change,
        subscribe: (_, __, context) =>
          events(
            context,
            'notifications',
            ['created', 'removed'],
            ({ document }) => document.user === context.principal.subject,
          ),
        resolve: ({ kind, document }) => ({
          operation: kind === 'created' ? 'CREATE' : 'DELETE',
          notification: document,
        }),
      }),
      asObject: t.field({
        type: removal,
        subscribe: (_, __, context) => events(context, 'notifications', 'removed'),
        resolve: (event) => event,
      }),
      asJson: t.string({
        subscribe: (_, __, context) => events(asAdmin(context), 'notifications', 'removed'),
        resolve: (event) => JSON.stringify([event, { ...event }, event.oldId]),
      }),
      ofKinds: t.string({
        args: { kinds: t.arg.stringList({ required: true }) },
        // The test passes what the types forbid.
        subscribe: (_, { kinds }, context) => events(context, 'posts', kinds as 'created'[]),
        resolve: ({ kind }) => kind,
      }),
    }));
  },
});
