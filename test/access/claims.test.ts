/** Claims, and values in rules, are read as the kind of their field. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CompactSign } from 'jose';
import { describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { isVisible } from '../../access/sight.ts';
import { SampleDocuments } from '../../cli/access/access-trial.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { anyone, claim, collection, not, path } from '../../definitions/language.ts';
import type { Value } from '../../replica/values/value.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { noReferred, person } from './rights.ts';

/** Undefined if neither the condition nor its negation allows to read. */
function truthOf(field: FieldDefinition, stored: Value, condition: object, given: Value): boolean | undefined {
  const documents = new SampleDocuments();
  const document = documents.upsert('things', 'one', { value: stored }, 'MERGE', () => false);
  const [holds, fails] = [condition, not(condition)].map((where) => {
    const things = { ...collection('Thing', { value: field }), access: { read: anyone(where) } };
    const rights = rightsByRules(checkDefinitions({ things }))({ ...person('ann'), claims: { given } });
    return isVisible(rights, document, noReferred);
  });
  expect(holds && fails).toBe(false);
  return holds || fails ? holds : undefined;
}

const texts: FieldDefinition = { kind: 'list', of: { kind: 'string' } };
const large = 9_007_199_254_740_993n;
const noon = '2026-05-01T12:00:00.000Z';

describe('a claim', () => {
  it.each<[FieldDefinition, Value, string, Value, boolean | undefined]>([
    [texts, ['7'], 'contains', 7, true],
    [texts, ['7'], 'contains', 8, false],
    [texts, ['7'], 'contains', ['7'], undefined],
    [texts, ['true'], 'contains', true, undefined],
    [{ kind: 'string' }, '7', 'ne', 7, false],
    [{ kind: 'string' }, '7.5', 'ne', 7.5, undefined],
    [{ kind: 'string' }, `${large}`, 'eq', large, true],
    [{ kind: 'id' }, '9007199254740992', 'eq', 2 ** 53, undefined],
    [{ kind: 'int' }, 7, 'ne', '7', undefined],
    [{ kind: 'int' }, 7, 'lt', 'many', undefined],
    [{ kind: 'boolean' }, true, 'ne', 'true', undefined],
    [{ kind: 'int64' }, large, 'eq', large, true],
    [{ kind: 'int64' }, large, 'eq', `${large}`, true],
    [{ kind: 'int64' }, large - 1n, 'eq', large, false],
    [{ kind: 'int64' }, large - 1n, 'eq', 2 ** 53, undefined],
    [{ kind: 'uint64' }, 7, 'gt', -1, undefined],
    [{ kind: 'decimal' }, '9.50', 'eq', 9.5, true],
    [{ kind: 'decimal' }, '10', 'lte', 9, false],
    [{ kind: 'decimal' }, '0.12345678901234568', 'eq', 0.12345678901234568, undefined],
    [{ kind: 'dateTime' }, noon, 'gte', '2026-05-01T10:00:00-03:00', false],
    [{ kind: 'dateTime' }, noon, 'eq', '2026-05-01T14:00:00+02:00', true],
    [{ kind: 'dateTime' }, noon, 'gte', '2026-05-01T10:00:00', undefined],
    [{ kind: 'dateTime' }, noon, 'gte', 1_700_000_000, undefined],
    [{ kind: 'date' }, '2026-05-01', 'gte', '1.6.2026', undefined],
    [{ kind: 'enumeration', name: 'Plan', values: ['FREE', 'PAID'] }, 'FREE', 'ne', 'free', undefined],
    [{ kind: 'id' }, '7', 'in', [7, 8], true],
    [{ kind: 'id' }, '9', 'in', [7, 8], false],
    [{ kind: 'id' }, '7', 'in', [7, true], true],
    [{ kind: 'id' }, '9', 'in', [7, true], undefined],
    [{ kind: 'id' }, null, 'in', [null], undefined],
    [{ kind: 'id' }, '7', 'in', '7', undefined],
    [{ kind: 'json' }, '7', 'eq', 7, false],
  ])('for %o with the value %o: %s %o is %s', (field, stored, test, given, truth) => {
    expect(truthOf(field, stored, { $path: ['value'], [test]: claim('given') }, given)).toBe(truth);
  });

  it('is a key with all its digits', () => {
    const members: FieldDefinition = { kind: 'mapOf', of: { kind: 'boolean' } };
    const isMember = path('value', claim('given')).eq(true);
    const truths = [large, large - 1n, 2 ** 53].map((given) =>
      truthOf(members, { [`${large}`]: true }, isMember, given),
    );
    expect(truths).toEqual([true, false, undefined]);
  });

  it('keeps its digits on the way from a signed token to the documents', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-claims-'));
    const COLLECTIONS = join(folder, 'collections.ts');
    await writeFile(
      COLLECTIONS,
      `import { claim, collection, defineCollections, int64, signedIn } from 'tideline';
      const read = signedIn({ number: { eq: claim('team') } });
      export default defineCollections({ teams: collection('Team', { number: int64() }, { access: { read } }) });`,
    );
    await using server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
    await rm(folder, { recursive: true });
    const team = (id: string, number: bigint) =>
      `${id}: upsertTeam(team: { _id: "${id}", number: "${number}" }) { team { _id } }`;
    await server.ask(`mutation { ${team('own', large)} ${team('next', large - 1n)} }`, {}, bearer(adminSecret));

    const payload = Buffer.from(`{"sub":"ann","team":${large}}`);
    const token = await new CompactSign(payload).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(jwtSecret));
    const { data } = await server.ask('{ teams { nodes { _id } } }', {}, bearer(token));

    expect(data).toEqual({ teams: { nodes: [{ _id: 'own' }] } });
  });
});

describe('a value in a rule', () => {
  it.each<[FieldDefinition, Value, object]>([
    [{ kind: 'dateTime' }, noon, { eq: '2026-05-01T14:00:00+02:00' }],
    [{ kind: 'decimal' }, '9.50', { in: [9.5, claim('given')] }],
    [{ kind: 'int64' }, large, { eq: `${large}` }],
    [{ kind: 'id' }, '7', { eq: 7 }],
    [{ kind: 'list', of: { kind: 'id' } }, ['7', '8'], { eq: [7, claim('given')] }],
  ])('is read like a written one: %o', (field, stored, test) => {
    expect(truthOf(field, stored, { $path: ['value'], ...test }, 8)).toBe(true);
  });

  it('is refused at the start if it cannot be read exactly', () => {
    expect(() => truthOf({ kind: 'dateTime' }, noon, { value: { gt: '2026-05-01 10:00:00' } }, null)).toThrow(
      /value\.gt: .* has no time zone/,
    );
    expect(() => truthOf({ kind: 'int64' }, 1, { value: { eq: 2 ** 53 } }, null)).toThrow(/may have lost digits/);
  });
});
