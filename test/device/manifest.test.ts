import { expect, it } from 'vitest';
import { person } from '../access/rights.ts';
import { ann, manifestFor } from './device.ts';
import { jobs } from './jobs.ts';

it('tells nothing of rules, closed collections, unused claims, or the defaults and checks of guarded fields', () => {
  const principal = { ...ann, claims: { sub: 'ann', other: 'classified-claim' } };

  const { manifest } = manifestFor(jobs, ['annotate', 'upsert'], principal, ['classifiedKeys']);

  expect(JSON.stringify(manifest)).not.toMatch(/classified/i);
  expect(manifest).toMatchObject({ subject: 'ann', claims: { sub: 'ann' }, mutations: ['annotate'] });
  expect(manifest.types.Job).toMatchObject({
    serverOnly: expect.arrayContaining(['audit', 'document', 'shout']),
  });
  expect(manifest.types.Attachment).toMatchObject({ serverOnly: expect.arrayContaining(['url', 'state', 'base64']) });
});

it('has a collection that a scope names, although no rule opens it to the user', () => {
  const { collections } = manifestFor(jobs, [], ann, ['classifiedAudits']).manifest;

  expect(collections.map(({ name }) => name)).toEqual(['jobs', 'notes', 'classifiedAudits']);
});

it('keeps its hash when a token is renewed, but not for another user or role', () => {
  const renewed = { ...ann, claims: { sub: 'ann', iat: 5, exp: 9 }, expiresAtMilliseconds: 9_000 };
  const { hash } = manifestFor(jobs);

  const others = [renewed, person('bob'), { ...ann, roles: ['classified-role'] }];

  expect(others.map((principal) => manifestFor(jobs, [], principal).hash === hash)).toEqual([true, false, false]);
});
