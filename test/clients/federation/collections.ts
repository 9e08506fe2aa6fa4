/** The definitions of two subgraphs. Members read the posts of their team, and only its author the notes of a post. */
import * as t from '../../../definitions/language.ts';

const me = { eq: t.claim('sub') };
const inMyTeam = t.signedIn({ team: { is: { memberships: { some: { user: me } } } } });

export const blog = {
  teams: t.collection('Team', { name: t.string() }),
  memberships: t.collection(
    'Membership',
    { team: t.reference('teams', { reverse: 'memberships' }), user: t.string() },
    { api: false },
  ),
  posts: t.collection(
    'Post',
    {
      team: t.reference('teams'),
      title: t.string({ required: true }),
      author: t.string({ onCreate: t.claim('sub') }),
      notes: t.string({ read: t.signedIn({ author: me }) }),
      cover: t.attachment(),
      publishedAt: t.dateTime(),
    },
    { access: { read: inMyTeam, create: inMyTeam, update: inMyTeam } },
  ),
};

export default t.defineCollections(blog, { federation: true, api: { generic: false, nonNull: true } });
