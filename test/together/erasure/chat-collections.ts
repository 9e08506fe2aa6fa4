import {
  attachment,
  claim,
  collection,
  defineCollections,
  reference,
  setOf,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';

const open = { access: { read: signedIn, create: signedIn, update: signedIn, remove: signedIn } };
const owner = { onRemove: 'removeDependents' } as const;
const ofStore = { where: { store: { eq: claim('store') } }, write: true } as const;

export default defineCollections(
  {
    users: collection(
      'User',
      { name: string(), email: string({ unique: true }), store: string(), photo: attachment() },
      { access: { ...open.access, remove: signedIn({ _id: { eq: claim('sub') } }) } },
    ),
    messages: collection(
      'Message',
      {
        text: string(),
        author: reference('users', owner),
        parent: reference('messages', owner),
        readers: setOf(reference('users', { onRemove: 'clear' })),
        file: attachment(),
      },
      {
        ...open,
        beforeCommit: ({ before, after }) =>
          before?.text === 'evidence' && !after ? { code: 'HELD', message: 'evidence stays' } : undefined,
      },
    ),
    notes: collection('Note', { text: string(), about: reference('users', owner) }, open),
    letters: collection('Letter', { text: string(), to: reference('users', owner) }, open),
    bans: collection('Ban', { reason: string() }),
  },
  {
    api: { generic: true },
    history: { days: 30 },
    spokes: { shop: { users: ofStore, messages: { write: true } } },
    sinks: {
      post: sink({
        collections: ['letters'],
        deadLetterAfter: 1,
        handle: ({ changes }) => Promise.reject(new Error(`cannot send ${JSON.stringify(changes)}`)),
      }),
      ban: sink({
        collections: ['bans'],
        async handle({ changes }, { erase, endSessions }) {
          for (const { id } of changes) await Promise.all([erase('users', id), endSessions(id)]);
        },
      }),
    },
    extend(builder, { erase }) {
      builder.mutationField('eraseUser', (t) =>
        t.boolean({
          args: { id: t.arg.id({ required: true }) },
          resolve: (_, { id }, context) => erase(context, 'users', id),
        }),
      );
    },
  },
);
