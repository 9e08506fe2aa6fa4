/** An app with both options of `api`, whose users see jobs as members of a crew. */
import type { SiteOptions } from '../../../definitions/language.ts';
import * as t from '../../../definitions/language.ts';

const required = { required: true } as const;
const me = { eq: t.claim('sub') };
const inCrew = t.signedIn({ crew: { is: { members: { contains: t.claim('sub') } } } });
const access = { read: inCrew, create: inCrew, update: inCrew, remove: inCrew };

/** @param title the field, as one release or another defines it */
export const collectionsWith = (title: t.FieldDefinition = t.string(required)) => ({
  crews: t.collection(
    'Crew',
    { members: t.setOf(t.id()) },
    { access: { read: t.signedIn({ members: { contains: t.claim('sub') } }) } },
  ),
  jobs: t.collection(
    'Job',
    {
      crew: t.reference('crews', { ...required, reverse: 'jobs' }),
      title,
      state: t.enumeration('State', ['OPEN', 'DONE'], { ...required, default: 'OPEN' }),
      place: t.map({ street: t.string(required), floor: t.int() }, 'Where the crew goes.'),
      after: t.reference('jobs'),
      author: t.id({ ...required, onCreate: t.claim('sub') }),
      hours: t.counter(),
    },
    { access },
  ),
  bills: t.collection(
    'Bill',
    {
      crew: t.reference('crews'),
      number: t.sequence(required),
      author: t.id({ onCreate: t.claim('sub') }),
      price: t.int({ ...required, read: t.signedIn({ author: me }) }),
      photo: t.attachment(),
    },
    { access },
  ),
});

export const extend: SiteOptions<ReturnType<typeof collectionsWith>>['extend'] = (builder, { reader }) => {
  builder.queryFields((t) => ({
    allJobs: t.field({ type: ['Job'], resolve: (_, _args, context) => reader(context).find('jobs', { first: 2 }) }),
    jobCount: t.int({ resolve: (_, _args, context) => reader(context).count('jobs') }),
  }));
};

export const api = { generic: false, nonNull: true };

export default t.defineCollections(collectionsWith(), { api, extend });
