/** A calendar for `bookings.ts`: the same booking with a check and without one, by a resolver and by `beforeCommit`. */
import { collection, defineCollections, int, type Resolvers, string } from 'tideline';

interface Slot {
  readonly room: string | null;
  readonly from: number | null;
  readonly to: number | null;
}

const fields = { room: string({ required: true }), from: int({ required: true }), to: int({ required: true }) };
const indexes = [['room', 'to']] as const;
const taken = { code: 'TAKEN', message: 'The room is taken' };

const overlapping = ({ room, from, to }: Slot) => ({
  room: { eq: room ?? '' },
  from: { lt: to ?? 0 },
  to: { gt: from ?? 0 },
});

const collections = {
  bookings: collection('Booking', fields, { indexes }),
  visits: collection('Visit', fields, {
    indexes,
    beforeCommit: ({ after, count }) =>
      after && count('visits', { where: { ...overlapping(after), _id: { ne: after._id } } }) > 0 ? taken : undefined,
  }),
};

const resolvers = {
  Mutation: {
    bookUnchecked: (_, slot: Slot, { upsert }) => upsert('bookings', slot),
    book: (_, slot: Slot, { count, upsert }) =>
      count('bookings', { where: overlapping(slot) }) > 0 ? null : upsert('bookings', slot),
    bookNext(_, { room }: Slot, { find, upsert }) {
      const [last] = find('bookings', { where: { room: { eq: room ?? '' } }, orderBy: [{ to: 'DESC' }], first: 1 });
      return upsert('bookings', { room, from: last?.to ?? 0, to: (last?.to ?? 0) + 1 });
    },
  },
} satisfies Resolvers<typeof collections>;

export default defineCollections(collections, {
  typeDefs: `extend type Mutation {
    bookUnchecked(room: String!, from: Int!, to: Int!): Booking
    book(room: String!, from: Int!, to: Int!): Booking
    bookNext(room: String!, from: Int!, to: Int!): Booking
  }`,
  resolvers,
});
