/** Adds presence to the schema: who is at a document, and with what value. */
import * as presence from '../../resolvers/presence.ts';
import { collectionArgument, documentIdArgument } from '../builder/arguments.ts';
import type { Builder } from '../builder/builder.ts';

export function addPresence(builder: Builder): void {
  builder.objectType('PresenceMember', {
    description: 'One connection in a room. A user with two pages open is two members.',
    fields: (t) => ({
      key: t.exposeID('key', { description: 'What `setPresence` answers on the connection of this member.' }),
      subject: t.exposeID('subject', { nullable: true, description: 'Null where nobody is signed in.' }),
      value: t.field({ type: 'JSON', description: 'What the member has set last.', resolve: presence.value }),
    }),
  });

  builder.objectType('Presence', {
    description: 'An event of a room. Select `members` for the whole room, or the other fields for its changes.',
    fields: (t) => ({
      members: t.field({
        type: ['PresenceMember'],
        description: 'The whole room, in the order of the keys.',
        resolve: presence.members,
      }),
      initial: t.exposeBoolean('isInitial', {
        description: 'True if `changed` is the whole room: in the first event, and for a reader that was slow.',
      }),
      changed: t.field({
        type: ['PresenceMember'],
        description: 'The members that have come, or set another value, since the event before.',
        resolve: presence.changed,
      }),
      left: t.idList({
        description: 'The keys of those that have left since then. No event may have shown some of them.',
        resolve: presence.left,
      }),
    }),
  });

  builder.subscriptionFields((t) => ({
    presence: t.field({
      type: 'Presence',
      description: 'The members of the room of a document, at all replicas, for as long as you may read the document.',
      args: { collection: collectionArgument(t.arg), id: documentIdArgument(t.arg) },
      extensions: presence.ofPresence,
      subscribe: presence.presence,
      resolve: (event) => event,
    }),
  }));

  builder.mutationFields((t) => ({
    setPresence: t.id({
      description:
        'Joins the room of a document that you may read, or sets your value there, until the connection ends. Answers your key. Only over a WebSocket, and not in one operation with writes. Nothing is stored.',
      args: {
        collection: collectionArgument(t.arg),
        id: documentIdArgument(t.arg),
        value: t.arg({ type: 'JSON', description: 'What the others see, such as a cursor. Null leaves the room.' }),
      },
      extensions: presence.ofPresence,
      resolve: presence.setPresence,
    }),
  }));
}
