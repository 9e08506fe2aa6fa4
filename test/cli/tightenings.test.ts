/** What `npx tideline check` says about options and arguments that refuse what old clients send. */
import { expect, it } from 'vitest';
import { argumentChanges } from '../../cli/check/argument-changes.ts';
import { definitionChanges } from '../../cli/check/definition-changes.ts';
import { withOptionChanges } from '../../cli/check/option-changes.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import * as t from '../../definitions/language.ts';
import { shownDefinition } from '../../definitions/shown.ts';
import { buildSchema } from '../../schema/schema.ts';

type Field = t.FieldDefinition | undefined;

const notes = (a: Field) => checkDefinitions({ notes: t.collection('Note', { kept: t.string(), ...(a && { a }) }) });

function tightenings(before: Field, after: Field): readonly string[] {
  const old = notes(before);
  const deployed = new Map(old.collections.map((each) => [each.name, shownDefinition(each, old)]));
  return withOptionChanges([], deployed, notes(after)).map(({ field, what }) => `${field} ${what}`);
}

const required = { required: true };
const [one, more] = [t.map({ b: t.int() }), t.map({ b: t.int(), c: t.int(required) })];

it.each<readonly [string, Field, Field]>([
  ['a is new and required, and has no default', undefined, t.int(required)],
  ['a is new and required, and has no default', undefined, t.map({ b: t.int() }, required)],
  ['a is required, and has no default', t.int(), t.int(required)],
  ['a is required, and has no default', t.date({ ...required, onCreate: t.now }), t.date(required)],
  ['a.c is new and required, and has no default', one, more],
  ['a takes fewer values, with min: 0, max: 5', t.int({ max: 6 }), t.int({ min: 0, max: 5 })],
  ['a takes fewer values, with max: 9.5', t.decimal({ max: '10' }), t.decimal({ max: '9.5' })],
  ['a takes fewer values, with scale: 0', t.decimal(), t.decimal({ scale: 0 })],
  ['a takes fewer values, with scale: 2', t.decimal({ scale: 3 }), t.decimal({ scale: 2 })],
  ['a takes fewer values, with max: 9007199254740993', t.int64(), t.int64({ max: 9007199254740993n })],
  ['a takes fewer values, with pattern: /b/', t.string({ pattern: /a/ }), t.string({ pattern: /b/ })],
  ['a takes fewer values, with format: email', t.string(), t.email()],
  ['a takes fewer values, with mustExist: true', t.reference('notes'), t.reference('notes', { mustExist: true })],
  ['a.* takes fewer values, with minLength: 1', t.list(t.string()), t.list(t.string({ minLength: 1 }))],
  ['a.* was of the kind float, and is of the kind counter', t.mapOf(t.float()), t.mapOf(t.counter())],
  ['a.*.b was of the kind int, and is of the kind date', t.mapOf(one), t.mapOf(t.map({ b: t.date() }))],
  ['a.* loses Y', t.mapOf(t.enumeration('A', ['X', 'Y'])), t.mapOf(t.enumeration('A', ['X']))],
  ['a becomes unique', t.int(), t.int({ unique: true })],
  ['a becomes unique, whatever its case', t.email({ unique: true }), t.email({ unique: { ignoreCase: true } })],
])('reports that %s', (said, before, after) => {
  expect(tightenings(before, after)).toEqual([said]);
});

it('reports that a required field loses its default, for older documents and for clients', () => {
  expect(tightenings(t.int({ ...required, default: 1 }), t.int(required))).toEqual([
    expect.stringMatching(/^a loses its default: documents that store no value become incomplete/),
    'a is required, and has no default',
  ]);
});

it.each<readonly [string, Field, Field]>([
  ['a required field with a default', undefined, t.int({ ...required, default: 0 })],
  ['a required field that the server sets', undefined, t.sequence(required)],
  ['a required map that its defaults create', undefined, t.map({ b: t.int({ default: 1 }) }, required)],
  ['a required field in a new map', undefined, more],
  ['the options of a new field', undefined, t.int({ unique: true, min: 1 })],
  ['wider limits', t.string({ ...required, maxLength: 5 }), t.string({ minLength: 0, maxLength: 6 })],
  ['a wider scale', t.decimal({ scale: 2 }), t.decimal({ scale: 3 })],
  ['a key that heeds case again', t.email({ unique: { ignoreCase: true } }), t.email({ unique: true })],
  ['the same options', t.email({ ...required, unique: true }), t.email({ ...required, unique: true })],
])('passes %s', (_, before, after) => {
  expect(tightenings(before, after)).toEqual([]);
});

it('finds a new required field by the schema, if the server does not tell its definitions', () => {
  const shown = definitionChanges(buildSchema(notes(one)), buildSchema(notes(more)));

  expect(withOptionChanges(shown, undefined, notes(more))).toMatchObject([{ effect: 'twoSteps', field: 'a.c' }]);
});

it('reports the arguments of a custom mutation that old operations do not fit', () => {
  const schemaOf = (isNew: boolean) =>
    buildSchema(
      checkDefinitions(
        t.defineCollections(
          { notes: t.collection('Note', { a: t.int() }) },
          {
            extend(builder) {
              const type = builder.inputType('Letter', { fields: (f) => ({ to: f.string({ required: isNew }) }) });
              builder.mutationField('send', (f) =>
                f.boolean({
                  args: {
                    copies: isNew ? f.arg.string() : f.arg.int(),
                    letter: f.arg({ type, required: !isNew }),
                    [isNew ? 'after' : 'at']: f.arg.int({ required: true }),
                  },
                  resolve: () => true,
                }),
              );
            },
          },
        ),
      ),
    );

  const said = argumentChanges(schemaOf(false), schemaOf(true)).map(({ what }) => what);

  expect(said.sort()).toEqual([
    'loses the argument at',
    'requires the argument after',
    'requires the argument letter.to',
    'takes copies as String, which was Int',
  ]);
});

it('passes a new required field that migrate looks after, and no other', () => {
  const old = notes(undefined);
  const deployed = new Map(old.collections.map((each) => [each.name, shownDefinition(each, old)]));
  const fields = { kept: t.string(), a: t.string(required), b: t.string(required), c: t.string(required) };
  const young = t.collection('Note', fields, {
    migrate: (note) => (note.kept === null ? undefined : { a: note.kept, b: note.b ?? 'none' }),
  });

  expect(withOptionChanges([], deployed, checkDefinitions({ notes: young })).map(({ field }) => field)).toEqual(['c']);
});
