/** Jobs with photos, which the members of their board may read and write. A job that is done takes no photo. */
import {
  attachment,
  claim,
  collection,
  defineCollections,
  list,
  reference,
  signedIn,
  string,
} from '../../../../definitions/language.ts';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const onMyBoard = { board: { is: member } };
const ofMyBoard = signedIn(onMyBoard);
const ofMyJob = signedIn({ job: { is: onMyBoard } });
const ofMyOpenJob = signedIn({ job: { is: { ...onMyBoard, status: { ne: 'DONE' } } } });

export default defineCollections(
  {
    boards: collection('Board', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection(
      'Membership',
      { board: reference('boards', { reverse: 'memberships' }), user: string({ index: true }) },
      { access: { read: ofMyBoard, update: ofMyBoard, remove: ofMyBoard } },
    ),
    jobs: collection(
      'Job',
      {
        board: reference('boards'),
        title: string(),
        code: string({ unique: true }),
        status: string({ default: 'OPEN' }),
        cover: attachment(),
        plans: list(attachment()),
        invoice: attachment({ read: signedIn({ title: { eq: 'billed' } }) }),
      },
      { access: { read: ofMyBoard, create: ofMyBoard, update: ofMyBoard, remove: ofMyBoard, history: ofMyBoard } },
    ),
    photos: collection(
      'Photo',
      { job: reference('jobs', { reverse: 'photos' }), image: attachment({ required: true }), caption: string() },
      { access: { read: ofMyJob, create: ofMyOpenJob, update: ofMyJob, remove: ofMyJob } },
    ),
  },
  {
    spokes: {
      shop: { boards: { read: true }, memberships: { read: true }, jobs: { write: true }, photos: { write: true } },
    },
    extend(builder, { transaction }) {
      builder.mutationFields((t) => {
        const args = { job: t.arg.id({ required: true }), image: t.arg.id({ required: true }) };
        return {
          snap: t.field({
            type: 'Photo',
            args,
            resolve: (_, photo, context) => transaction(context, ({ upsert }) => upsert('photos', photo)),
          }),
          setCover: t.field({
            type: 'Job',
            args,
            resolve: (_, { job, image }, context) =>
              transaction(context, ({ update }) => update('jobs', job, { set: { cover: image } })),
          }),
        };
      });
    },
  },
);
