/** A clinic: members of a ward read its charts and their notes. Everybody reads jobs and their steps. */
import {
  claim,
  collection,
  defineCollections,
  id,
  reference,
  role,
  signedIn,
  string,
} from '../../../../definitions/language.ts';

const forAll = <Rule>(rule: Rule) => ({ access: { read: rule, create: rule, update: rule, remove: rule } });
const member = { posts: { some: { user: { eq: claim('sub') } } } };
const inWard = { ward: { is: member } };
const onRemove = 'removeDependents';

export default defineCollections(
  {
    wards: collection(
      'Ward',
      { name: string() },
      { access: { read: signedIn(member), create: signedIn, remove: signedIn(member) } },
    ),
    posts: collection(
      'Post',
      { ward: reference('wards', { reverse: 'posts', onRemove }), user: id(), role: string() },
      forAll(signedIn(inWard)),
    ),
    charts: collection(
      'Chart',
      { ward: reference('wards', { onRemove }), title: string(), diagnosis: string() },
      forAll(signedIn(inWard)),
    ),
    notes: collection(
      'Note',
      { chart: reference('charts', { onRemove }), text: string() },
      forAll(signedIn({ chart: { is: inWard } })),
    ),
    jobs: collection('Job', { title: string(), other: string() }, forAll(signedIn)),
    steps: collection(
      'Step',
      { job: reference('jobs', { onRemove }), text: string(), cost: string({ read: role('billing') }) },
      forAll(signedIn),
    ),
  },
  {
    api: { generic: true },
    spokes: {
      branch: {
        wards: { write: true },
        posts: { write: true },
        charts: { write: true },
        notes: { write: true },
        jobs: { write: true },
        steps: { write: true },
      },
    },
    extend(builder, { transaction, asAdmin }) {
      builder.mutationField('promote', (t) =>
        t.field({
          type: 'Post',
          args: { ward: t.arg.id({ required: true }), user: t.arg.id({ required: true }) },
          resolve: (_, { ward, user }, context) =>
            transaction(asAdmin(context), ({ upsert }) =>
              upsert('posts', { _id: `${ward}-${user}`, ward, user, role: 'doctor' }),
            ),
        }),
      );
    },
  },
);
