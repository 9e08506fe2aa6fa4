/** A `through` that could never hold, or that would guard nothing, stops the start. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, defineCollections, signedIn, string, through } from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';

function start(access: object, fieldOptions: object = {}, otherAccess: object = {}) {
  const definitions = defineCollections(
    { notes: collection('Note', { text: string(fieldOptions) }, { access }) },
    {
      otherCollections: { access: otherAccess },
      extend(builder) {
        builder.mutationField('edit', (t) => t.boolean({ resolve: () => true }));
        builder.queryField('ping', (t) => t.boolean({ resolve: () => true }));
      },
    },
  );
  return () => buildSchema(checkDefinitions(definitions));
}

const edit = through(['edit'], signedIn);
const untyped = (...given: readonly unknown[]): unknown => Reflect.apply(through, undefined, given);

it.each([
  ['access.read: through is for create, update, remove and the write rule of a field', start({ read: edit })],
  ['access.history.1: through is for create', start({ history: [signedIn, edit] })],
  ['read: through is for create', start({}, { read: edit })],
  ['otherCollections: access.create: through needs a defined collection', start({}, {}, { create: edit })],
  ['access.update: through needs a list with the name of at least one', start({ update: through([], signedIn) })],
  ['access.update: through needs a list', start({ update: untyped('edit', signedIn) })],
  ['access.update: through needs a list', start({ update: untyped(['edit', undefined], signedIn) })],
  ['access.create: through needs a rule after its mutations', start({ create: untyped(['edit']) })],
  ['access.create: through needs a rule after its mutations', start({ create: through(['edit'], []) })],
  ['access.remove: through cannot enclose another through', start({ remove: untyped(['edit'], [edit]) })],
  [
    'access.remove: the field txet is not defined',
    start({ remove: through(['edit'], signedIn({ txet: { eq: 'a' } })) }),
  ],
  [
    'collection "notes": access.update: through names edti, which is not a mutation of the schema: did you mean edit?',
    start({ update: through(['edit', 'edti'], signedIn) }),
  ],
  ['text.write: through names ping, which is not a mutation', start({}, { write: through(['ping'], signedIn) })],
  ['through names updateNote, which is a generated mutation', start({ update: through(['updateNote'], signedIn) })],
  ['through names undo, which is a generated mutation', start({ update: through(['undo'], signedIn) })],
])('the start fails with: %s', (message, starting) => {
  expect(starting).toThrow(message);
});

it('an app without custom mutations learns how to add one', () => {
  const notes = collection('Note', { text: string() }, { access: { create: edit } });
  expect(() => buildSchema(checkDefinitions({ notes }))).toThrow('add it with typeDefs or extend');
});
