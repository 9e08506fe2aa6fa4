/** The definitions of a whole application: every part of the language beside the others. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  anyone,
  attachment,
  boolean,
  claim,
  collection,
  counter,
  date,
  dateTime,
  decimal,
  defineCollections,
  enumeration,
  id,
  int,
  mapOf,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { buildSchema } from '../../schema/schema.ts';

const source = defineCollections(
  {
    projects: collection(
      'Project',
      {
        name: string({ required: true, maxLength: 200, index: true }),
        members: mapOf(boolean()),
        archivedAt: dateTime(),
      },
      {
        description: 'Who works on what.',
        access: {
          read: signedIn(path('members', claim('sub')).eq(true)),
          create: signedIn(path('members', claim('sub')).eq(true)),
          update: signedIn(path('members', claim('sub')).eq(true)),
          remove: role('admin'),
        },
      },
    ),
    notes: collection(
      'Note',
      {
        title: string({ required: true, minLength: 1, maxLength: 200 }),
        text: string({ default: '' }),
        status: enumeration('NoteStatus', ['DRAFT', 'PUBLISHED'], { default: 'DRAFT', index: true }),
        owner: id({ index: true }),
        project: reference('projects', { index: true, reverse: 'notes' }),
        likes: counter(),
        rating: int({ min: 1, max: 5 }),
        cost: decimal({ read: role('finance'), write: role('finance') }),
        dueOn: date({ index: true }),
        picture: attachment(),
      },
      {
        access: {
          read: [
            anyone({ status: { eq: 'PUBLISHED' } }),
            signedIn({ owner: { eq: claim('sub') } }),
            signedIn({ project: { is: path('members', claim('sub')).eq(true) } }),
          ],
          create: signedIn({ owner: { eq: claim('sub') } }),
          update: [signedIn({ owner: { eq: claim('sub') } }), signedIn(true, { only: { increment: ['likes'] } })],
          remove: signedIn({ owner: { eq: claim('sub') } }),
        },
      },
    ),
  },
  {
    otherCollections: {
      access: { read: role('admin'), create: role('admin'), update: role('admin'), remove: role('admin') },
    },
  },
);

it('the definitions of an application fit together', () => {
  const definitions = checkDefinitions(source);
  // Five declared ones, the keys of `members`, and the unsettled and the incomplete documents of both collections.
  expect(definitions.indexes).toHaveLength(10);
  const types = buildSchema(definitions).getTypeMap();
  const sdl = ['Note', 'Project', 'NoteFilter', 'ProjectFilter', 'ProjectReferenceFilter', 'NoteReferencesFilter'];
  expect(sdl.filter((name) => types[name] === undefined)).toEqual([]);
});
