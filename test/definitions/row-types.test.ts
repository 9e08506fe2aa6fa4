import { describe, expect, expectTypeOf, it } from 'vitest';
import {
  attachment,
  boolean,
  claim,
  collection,
  counter,
  dateTime,
  decimal,
  defineCollections,
  enumeration,
  type FieldOptions,
  int,
  int64,
  list,
  map,
  mapOf,
  now,
  type RowOf,
  reference,
  role,
  sequence,
  setOf,
  signedIn,
  string,
} from '../../definitions/language.ts';

const collections = defineCollections({
  people: collection('Person', { name: string('What others call them.') }),
  issues: collection('Issue', {
    title: string({ required: true, maxLength: 200 }),
    status: enumeration('Status', ['TODO', 'DONE'], { required: true }),
    owner: reference('people', { required: true }),
    summary: string({ was: ['abstract', 'gist'] }),
    size: int({ required: true, default: 1 }),
    salary: decimal({ required: true, read: [role('boss'), signedIn({ owner: { eq: claim('sub') } })] }),
    createdAt: dateTime({ required: true, onCreate: now }),
    serial: sequence({ required: true }),
    votes: counter(),
    bytes: int64(),
    labels: setOf(string()),
    steps: list(string()),
    flags: mapOf(boolean()),
    stock: mapOf(counter()),
    place: map({ city: string({ required: true }), floor: int({ was: 'level' }) }),
    file: attachment(),
  }),
});
type Issue = RowOf<typeof collections, 'issues'>;

describe('the type of a row', () => {
  it('has each field as it is stored, and requires only what the writer must give', () => {
    expectTypeOf<RowOf<typeof collections, 'people'>>().toEqualTypeOf<{ readonly _id: string; name?: string | null }>();
    expectTypeOf<Issue>().toEqualTypeOf<{
      readonly _id: string;
      title: string;
      status: 'TODO' | 'DONE';
      owner: string;
      abstract?: string | null;
      size?: number | null;
      salary?: string | null;
      createdAt?: string | null;
      serial?: number | null;
      votes?: number;
      bytes?: number | bigint | { readonly $int64: string } | null;
      labels?: Readonly<Record<string, boolean>> | null;
      steps?: string[] | null;
      stock?: Record<string, number | null> | null;
      flags?: Record<string, boolean | null> | null;
      place?: { city: string; level?: number | null } | null;
      file?: { readonly $attachment: string } | null;
    }>();
  });

  it('has the names that an adapter gives to renamed fields', () => {
    type Renamed = RowOf<typeof collections, 'issues', { abstract: 'summary'; 'place.level': 'floor' }>;

    expectTypeOf<Pick<Renamed, '_id' | 'summary' | 'place'>>().toEqualTypeOf<{
      readonly _id: string;
      summary?: string | null;
      place?: { city: string; floor?: number | null } | null;
    }>();
    expectTypeOf<Renamed>().not.toHaveProperty('abstract');
  });

  it('takes options whose type leaves them open, as that of a helper does', () => {
    const likes = (options?: FieldOptions) => counter(options);
    const title = (options: { readonly was?: string }) => string(options);

    expect([likes({ index: true }), title({})]).toEqual([{ kind: 'counter', index: true }, { kind: 'string' }]);
  });

  it('leaves a misspelt or misplaced option an error in the editor, and adds nothing to a definition', () => {
    // @ts-expect-error
    string({ required: true, maxLenght: 5 });
    // @ts-expect-error
    counter({ required: true });
    // @ts-expect-error
    int({ default: 'one' });
    // @ts-expect-error
    int(5);
    let field = string();
    field = string({ required: true, was: 'name' });
    expect(field).toEqual({ kind: 'string', required: true, was: 'name' });
  });
});
