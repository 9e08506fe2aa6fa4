/** What `npx tideline check` says about the difference between two schemas. */
import * as fc from 'fast-check';
import { findBreakingChanges } from 'graphql';
import { describe, expect, it } from 'vitest';
import { type Change, definitionChanges } from '../../cli/check/definition-changes.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  boolean,
  type CollectionSource,
  collection,
  counter,
  decimal,
  defineCollections,
  enumeration,
  type FieldDefinition,
  float,
  int,
  json,
  list,
  map,
  mapOf,
  reference,
  string,
} from '../../definitions/language.ts';
import { buildSchema } from '../../schema/schema.ts';
import { scaled } from '../seed.ts';

type Fields = Readonly<Record<string, FieldDefinition>>;
type Sources = Readonly<Record<string, CollectionSource>>;

const schemaOf = (sources: Sources) => buildSchema(checkDefinitions(sources));
const notes = (fields: Fields): Sources => ({ notes: collection('Note', { kept: string(), ...fields }) });

const changesOf = (before: Fields, after: Fields): readonly Change[] =>
  definitionChanges(schemaOf(notes(before)), schemaOf(notes(after)));

/** `additive notes.size is new` */
const spelt = ({ effect, plural, field, what }: Change): string =>
  `${effect} ${field === undefined ? plural : `${plural}.${field}`} ${what}`;

describe('a change of fields', () => {
  it.each<readonly [string, Fields, Fields, readonly string[]]>([
    ['none', { a: int() }, { a: int({ index: true, description: 'A.' }) }, []],
    ['one added', {}, { a: map({ b: int() }) }, ['additive notes.a is new']],
    ['one added in a map', { a: map({ b: int() }) }, { a: map({ b: int(), c: int() }) }, ['additive notes.a.c is new']],
    ['one removed', { a: int() }, {}, ['twoSteps notes.a is removed']],
    [
      'a deprecated one removed',
      { a: int('A.'), b: int({ deprecated: 'No.' }) },
      { a: int() },
      ['additive notes.b is removed, after it was deprecated'],
    ],
    ['one renamed', { a: int() }, { b: int({ was: 'a' }) }, ['additive notes.b is the new name of a']],
    [
      'a new name without the former',
      { b: int({ was: 'a' }) },
      { b: int() },
      ["breaking notes.a is the key under which documents store a renamed field: keep 'a' first in its option was"],
    ],
    ['another kind', { a: int() }, { a: string() }, ['twoSteps notes.a was Int, and is String']],
    ['a number counted', { a: float() }, { a: counter() }, ['twoSteps notes.a was Float, and is a counter']],
    ['a counter written', { a: counter() }, { a: float() }, ['twoSteps notes.a was a counter, and is Float']],
    [
      'a value of an enumeration less',
      { a: enumeration('A', ['X', 'Y']) },
      { a: enumeration('A', ['X']) },
      ['twoSteps notes.a loses Y'],
    ],
    ['a value more', { a: enumeration('A', ['X']) }, { a: enumeration('A', ['X', 'Y']) }, []],
  ])('%s', (_, before, after, changes) => {
    expect(changesOf(before, after).map(spelt)).toEqual(changes);
  });

  it('suggests the option was for a field that may have a new name', () => {
    const [removal] = changesOf({ text: string() }, { body: string() });
    expect(removal?.steps?.[0]).toBe("If body is its new name, give that field the option was: 'text'. Otherwise:");
  });

  it('suggests no field that is the new name of another', () => {
    const before = { notes: string(), legacy: string() };
    const [removal] = changesOf(before, { remarks: string({ was: 'notes' }) });
    expect(removal?.steps?.[0]).toMatch(/^1\. Keep the field/);
  });

  it('asks for all former names at a second rename, and calls that additive', () => {
    const once = { b: int({ was: 'a' }) };
    for (const c of [int(), int({ was: 'a' }), int({ was: 'b' }), int({ was: ['b', 'a'] })]) {
      const faults = changesOf(once, { c }).filter(({ effect }) => effect !== 'additive');
      expect(JSON.stringify(faults)).toContain("the option was: ['a', 'b']");
    }

    const twice = { c: int({ was: ['a', 'b'] }) };
    expect(changesOf(once, twice).map(spelt)).toEqual(['additive notes.c is the new name of b']);
    expect(changesOf(twice, { c: int({ was: 'a' }) }).map(spelt)).toEqual([
      'additive notes.b is removed, after it was deprecated',
    ]);
  });
});

it('a change of collections', () => {
  const fields = { a: int() };
  const before = {
    people: collection('Person', fields),
    cars: collection('Car', fields),
    boats: collection('Boat', fields),
  };
  const after = {
    persons: collection('Person', fields),
    cars: collection('Vehicle', fields),
    trains: collection('Train', fields),
  };
  expect(definitionChanges(schemaOf(before), schemaOf(after)).map(spelt)).toEqual([
    'breaking boats is not defined any more',
    'breaking persons was called people',
    'breaking cars has the type Vehicle, which was Car',
    'additive trains is new',
  ]);
});

it('a change of custom resolvers', () => {
  const withOwn = (name: string) =>
    buildSchema(
      checkDefinitions(
        defineCollections(
          { notes: collection('Note', { a: int() }) },
          {
            extend(builder) {
              builder.mutationField(name, (t) => t.boolean({ resolve: () => true }));
              builder.objectField('Note', name, (t) => t.boolean({ resolve: () => true }));
            },
          },
        ),
      ),
    );
  expect(definitionChanges(withOwn('send'), withOwn('post')).map(spelt)).toEqual([
    'twoSteps notes.send is removed',
    'additive notes.post is new',
    'twoSteps Mutation.send is removed',
    'additive Mutation.post is new',
  ]);
});

const scalar = fc.constantFrom<FieldDefinition>(
  ...[string(), int(), float(), decimal(), boolean(), counter(), json(), mapOf(int()), mapOf(json()), list(string())],
  ...[enumeration('A', ['X']), enumeration('A', ['X', 'Y']), list(enumeration('A', ['X', 'Y']))],
  ...[reference('notes'), reference('notes', { reverse: 'answers' }), string({ deprecated: 'No.' })],
);
const someFields = fc.dictionary(
  fc.constantFrom('a', 'b', 'c'),
  fc.oneof(
    scalar,
    fc.dictionary(fc.constantFrom('a', 'b'), scalar, { minKeys: 1 }).map((fields) => map(fields)),
  ),
);

/** Undefined if a random definition is faulty: two fields may have the same reverse, for example. */
function validSchema(fields: Fields) {
  try {
    return schemaOf(notes(fields));
  } catch {
    return undefined;
  }
}

it('calls a change additive only if graphql-js finds nothing that breaks clients, deprecated fields aside', async () => {
  await fc.assert(
    fc.property(someFields, someFields, (one, other) => {
      const [before, after] = [validSchema(one), validSchema(other)];
      fc.pre(before !== undefined && after !== undefined);
      if (before === undefined || after === undefined) return;
      const changes = definitionChanges(before, after);
      const isAdditive = changes.every(({ effect }) => effect === 'additive');
      const isAnnounced = changes.some(({ isRemoved }) => isRemoved);
      if (isAdditive && !isAnnounced) expect(findBreakingChanges(before, after)).toEqual([]);
      if (!isAdditive) expect(findBreakingChanges(before, after)).not.toEqual([]);
    }),
    { numRuns: scaled(30) },
  );
});
