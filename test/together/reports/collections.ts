/** Bookings that the members of their shop may read. Only the booker reads when one was paid. */
import * as t from 'tideline';

const me = { eq: t.claim('sub') };
const member = { memberships: { some: { user: me } } };
const inMyShop = t.signedIn({ shop: { is: member } });

export default t.defineCollections(
  {
    shops: t.collection('Shop', { name: t.string() }, { access: { read: t.signedIn(member) } }),
    memberships: t.collection('Membership', {
      shop: t.reference('shops', { reverse: 'memberships' }),
      user: t.string({ index: true }),
    }),
    bookings: t.collection(
      'Booking',
      {
        shop: t.reference('shops'),
        number: t.int(),
        at: t.dateTime(),
        booker: t.string({ onCreate: t.claim('sub') }),
        paidAt: t.dateTime({ read: t.signedIn({ booker: me }) }),
        checkedAt: t.dateTime({ read: t.role('auditor') }),
      },
      { access: { read: inMyShop, create: inMyShop } },
    ),
    tallies: t.collection('Tally', { bookings: t.int() }),
  },
  {
    sinks: {
      tally: t.sink({
        collections: ['bookings'],
        async handle(_, { count, transaction }) {
          const bookings = await count('bookings', { where: { shopId: { eq: 'tallied' } } });
          await transaction((writer) => {
            writer.upsert('tallies', { _id: 'before', bookings });
            writer.upsert('tallies', { _id: 'within', bookings: writer.find('tallies').length + bookings });
          });
        },
        filter: ({ after }) => after?.shop === 'tallied',
      }),
    },
    extend(builder, { reader, transaction }) {
      builder.objectField('Shop', 'bookingCount', (t) =>
        t.int({
          resolve: ({ _id }, _, context) => reader(context).count('bookings', { where: { shopId: { eq: _id } } }),
        }),
      );
      builder.mutationField('book', (t) =>
        t.field({
          type: 'Booking',
          args: { shop: t.arg.id({ required: true }), at: t.arg({ type: 'DateTime', required: true }) },
          resolve: (_, { shop, at }, context) =>
            transaction(context, ({ count, upsert }) => {
              const number = 1 + count('bookings', { where: { shopId: { eq: shop } } });
              return upsert('bookings', { shop, at, paidAt: at, number });
            }),
        }),
      );
    },
  },
);
