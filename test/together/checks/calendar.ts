/** A calendar whose `beforeCommit` refuses overlaps, for tests of the ways in which one can write. */
import { anyone, collection, int, string } from '../../../definitions/language.ts';

const access = { read: anyone, create: anyone, update: anyone, remove: anyone };
const required = { required: true } as const;

export const bookings = collection(
  'Booking',
  { room: string(required), from: int(required), to: int(required) },
  {
    access,
    indexes: [['room', 'to']],
    beforeCommit({ after, count }) {
      if (!after) return undefined;
      const where = {
        _id: { ne: after._id },
        room: { eq: after.room },
        from: { lt: after.to },
        to: { gt: after.from },
      };
      return count('bookings', { where }) > 0 ? { code: 'TAKEN', message: 'The room is taken' } : undefined;
    },
  },
);

/** A booking of one hour. */
export const slot = (_id: string, from: number, room = 'blue') => ({ _id, room, from, to: from + 1 });

export const create = (id: string, from: number): string =>
  `createBooking(booking: { _id: "${id}", room: "blue", from: ${from}, to: ${from + 1} }) { __typename }`;
