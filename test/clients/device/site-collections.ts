/** Cards that the members of their board may read and write. A vote raises a card's counter, and leaves two records. */
import { claim, collection, counter, defineCollections, float, reference, signedIn, string } from 'tideline';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const onMyBoard = { board: { is: member } };
const allowing = (filter: typeof onMyBoard | { card: { is: typeof onMyBoard } }) => {
  const rule = signedIn(filter);
  return { read: rule, create: rule, update: rule, remove: rule };
};
const ofMyCard = allowing({ card: { is: onMyBoard } });
const [read, write] = [{ read: true }, { write: true }] as const;

export default defineCollections(
  {
    boards: collection('Board', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection(
      'Membership',
      { board: reference('boards', { reverse: 'memberships' }), user: string({ index: true }) },
      { access: { read: signedIn(onMyBoard) } },
    ),
    cards: collection(
      'Card',
      { board: reference('boards', { reverse: 'cards' }), title: string(), column: string(), votes: counter() },
      { access: allowing(onMyBoard) },
    ),
    ballots: collection(
      'Ballot',
      { card: reference('cards', { reverse: 'ballots' }), weight: float(), kind: string() },
      {
        access: ofMyCard,
        // A device cannot foresee this refusal.
        beforeCommit: ({ after }) => (after?.kind === 'spoilt' ? { code: 'SPOILT', message: 'is spoilt' } : undefined),
      },
    ),
    receipts: collection(
      'Receipt',
      { card: reference('cards'), weight: float(), kind: string() },
      { access: ofMyCard },
    ),
    textUpdates: collection(
      'TextUpdate',
      { text: reference('cards'), update: string(), device: string() },
      { access: { read: signedIn({ text: { is: onMyBoard } }), create: signedIn({ text: { is: onMyBoard } }) } },
    ),
  },
  {
    api: { generic: true },
    spokes: { shop: { boards: read, memberships: read, cards: write, ballots: write, receipts: write } },
    extend(builder, { transaction }) {
      builder.mutationField('vote', (t) =>
        t.field({
          type: 'Ballot',
          args: {
            card: t.arg.id({ required: true }),
            weight: t.arg.float({ required: true }),
            kind: t.arg.string({ required: true }),
          },
          resolve: (_, { card, weight, kind }, context) =>
            transaction(context, ({ update, upsert }) => {
              update('cards', card, { increment: { votes: weight } });
              upsert('receipts', { card, weight, kind });
              return upsert('ballots', { card, weight, kind });
            }),
        }),
      );
    },
  },
);
