import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GuardedWriter } from '../../access/guarded-writer.ts';
import { anonymous } from '../../access/principal.ts';
import { rightsByRules } from '../../access/rules.ts';
import { SampleDocuments } from '../../cli/access/access-trial.ts';
import { BadUserInputError, DocumentNotFoundError, ForbiddenError } from '../../common/errors.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { anyone } from '../../definitions/language.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { scaled } from '../seed.ts';
import { type Fields, isObject, type Keys, NaiveRights, truthOf, valueIn, withValue } from './naive-rules.ts';
import { access, condition, fields, operations, principal, restrictions, things, upserted } from './random-rules.ts';

/** Whether one of two paths leads to the other. */
const touch = (path: Keys, other: Keys) => path.every((key, at) => at >= other.length || key === other[at]);

const leavesOf = (value: Fields, above: Keys = []): readonly Keys[] =>
  Object.entries(value).flatMap(([key, member]) => {
    const path = [...above, key];
    return isObject(member) && Object.keys(member).length > 0 ? leavesOf(member, path) : [path];
  });

const valuesOf = (document: StoredDocument | undefined) => document && valueAt(document.state, []);

/** What the work returns; 'refused' if the rules do not allow it. */
function attempt<Result>(work: () => Result): Result | 'refused' {
  try {
    return work();
  } catch (error) {
    const isRefusal =
      error instanceof ForbiddenError || error instanceof BadUserInputError || error instanceof DocumentNotFoundError;
    if (isRefusal) return 'refused';
    throw error;
  }
}

/** The document after an upsert, which merges objects and replaces everything else. */
const merged = (document: Fields, values: Fields): Fields =>
  leavesOf(values).reduce((former, path) => {
    const value = valueIn(values, path);
    return isObject(value) && isObject(valueIn(former, path)) ? former : changed(former, path, value);
  }, document);

const changed = (document: Fields, path: Keys, value: unknown): Fields => {
  const next = withValue(document, path, value);
  return isObject(next) ? next : {};
};

const applied = (document: Fields, operation: UpdateOperation): Fields => {
  const { kind, path } = operation;
  if (kind === 'set') return changed(document, path, operation.value);
  return changed(document, path, kind === 'remove' ? undefined : Number(valueIn(document, path) ?? 0) + 1);
};

const runs = { numRuns: scaled(500) };

const setting = fc.record({ restricted: restrictions, rules: access, who: principal, document: fields, other: fields });

type Made<Of> = Of extends fc.Arbitrary<infer Type> ? Type : never;

const claimsOf = ({ subject, claims }: Made<typeof principal>) =>
  subject === undefined ? claims : { ...claims, sub: subject };

const allOf = (document: Fields, other: Fields) => [
  { _id: 'ann', ...document },
  { _id: 'cy', ...other },
];

/** The compiled rules and the naive ones for the same principal, a document of the id `ann`, and another one. */
function open({ restricted, rules, who, document, other }: Made<typeof setting>) {
  const definitions = checkDefinitions({ things: things(restricted, rules) });
  const asking = { ...anonymous, ...who, claims: claimsOf(who) };
  const documents = new SampleDocuments();
  const isCounter = (path: Keys) => definitions.isCounter('things', path);
  documents.add('things', 'ann', document, isCounter);
  documents.add('things', 'cy', other, isCounter);
  const naive = new NaiveRights(rules, restricted, asking, allOf(document, other));
  const shown = (plain: unknown) =>
    naive.withheld('read').reduce((rest, path) => withValue(rest, path, undefined), plain);
  return {
    writer: new GuardedWriter(documents, rightsByRules(definitions)(asking), asking.subject),
    naive,
    shown,
    isCounter,
  };
}

describe('compiled rules agree with a naive evaluation of each document', () => {
  it('on who may read a document, and which of its fields', async () => {
    await fc.assert(
      fc.property(setting, (made) => {
        const { writer, naive, shown } = open(made);
        const expected = naive.sees({ _id: 'ann', ...made.document }) ? shown(made.document) : undefined;
        expect(valuesOf(writer.get('things', 'ann'))).toEqual(expected);
        const page = atOnce(writer.page({ collection: 'things', filter: undefined, order: [] }));
        expect(atOnce(page.totalCount())).toBe(
          allOf(made.document, made.other).filter((one) => naive.sees(one)).length,
        );
      }),
      runs,
    );
  });

  it('on who may create a document, and who may merge into it', async () => {
    await fc.assert(
      fc.property(setting, fc.constantFrom('ann', 'bob'), upserted, (made, id, values) => {
        const { writer, naive, shown, isCounter } = open(made);
        const before = id === 'ann' ? { _id: id, ...made.document } : undefined;
        const after = merged({ _id: id, ...before }, values);
        const writes = leavesOf(values)
          .filter((path) => before === undefined || !isDeepStrictEqual(valueIn(before, path), valueIn(after, path)))
          .map((path) => ({ kind: 'set', path }));
        const isAllowed =
          !naive.withheld('read').some((path) => valueIn(values, path) !== undefined) &&
          !naive.withheld('write').some((field) => writes.some(({ path }) => touch(path, field))) &&
          (before === undefined ? naive.creates(after) : naive.sees(before) && naive.updates(before, after, writes));
        const result = attempt(() => valuesOf(writer.upsert('things', id, values, 'MERGE', isCounter)));
        expect(result).toEqual(isAllowed ? shown(withValue(after, ['_id'], undefined)) : 'refused');
      }),
      runs,
    );
  });

  it('on who may update a document, by which operations on which fields', async () => {
    await fc.assert(
      fc.property(setting, operations, (made, writes) => {
        const { writer, naive, shown, isCounter } = open(made);
        const before = { _id: 'ann', ...made.document };
        const after = writes.reduce(applied, before);
        const isAllowed =
          naive.sees(before) &&
          ![...naive.withheld('read'), ...naive.withheld('write')].some((field) =>
            writes.some(({ path }) => touch(path, field)),
          ) &&
          naive.updates(before, after, writes);
        const result = attempt(() => valuesOf(writer.update('things', 'ann', writes, isCounter)));
        expect(result).toEqual(isAllowed ? shown(withValue(after, ['_id'], undefined)) : 'refused');
      }),
      runs,
    );
  });

  it('on who may remove a document', async () => {
    await fc.assert(
      fc.property(setting, (made) => {
        const { writer, naive } = open(made);
        const document = { _id: 'ann', ...made.document };
        const isAllowed = naive.sees(document) && naive.removes(document);
        expect(attempt(() => atOnce(writer.remove('things', 'ann', checkDefinitions({})))) === true).toBe(isAllowed);
      }),
      runs,
    );
  });
});

it('A document that passes without some claims would not be refused if the token had them', async () => {
  await fc.assert(
    fc.property(condition, fields, fields, principal, principal, (where, document, other, who, others) => {
      const rules = { read: [anyone(where)], create: [], update: [], remove: [] };
      fc.pre(open({ restricted: {}, rules, who, document, other }).writer.get('things', 'ann') !== undefined);
      const complete = { sub: 'bob', team: 'ann', level: 0, ...others.claims, ...claimsOf(who) };
      expect(truthOf(where, { _id: 'ann', ...document }, complete, allOf(document, other))).not.toBe(false);
    }),
    runs,
  );
});
