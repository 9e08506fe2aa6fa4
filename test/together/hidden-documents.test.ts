/** What the options of writes tell a user about another team. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { defineCollections } from '../../definitions/language.ts';
import { person } from '../access/rights.ts';
import { type Api, openApi } from '../schema/api.ts';
import { collections, found } from './site.ts';

let api: Api;
let oldToken: string;
beforeAll(async () => {
  const definitions = checkDefinitions(defineCollections(collections));
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  oldToken = api.replica.token;
  const task = (id: string) =>
    `upsertTask(task: { _id: "${id}", team: "${id}", title: "t", code: "${id}" }) { __typename }`;
  await api.as(person('ann')).run(`mutation { ${found('hidden')} ${task('hidden')} }`);
  await api.as(person('eve')).run(`mutation { ${found('own')} ${task('own')} }`);
});
afterAll(() => api[Symbol.asyncDispose]());

it.each([
  ['upsertTask(task: { _id: $other, team: "nowhere", title: "t" })', 'FORBIDDEN'],
  ['upsertTask(task: { _id: $other, team: "nowhere" }, strategy: INSERT_IF_ABSENT)', 'FORBIDDEN'],
  ['upsertTask(task: { _id: "new", team: $other, title: "t", code: $other })', 'FORBIDDEN'],
  ['upsert(collection: "tasks", document: { _id: $other, team: $other, number: 1, titel: "t" })', 'FORBIDDEN'],
  ['upsertSeat(seat: { _id: "new", team: $other })', 'FORBIDDEN'],
  ['updateTask(id: "own", set: { team: $other })', 'FORBIDDEN'],
  ['updateTask(id: "own", set: { parent: $other })', 'DOCUMENT_NOT_FOUND'],
  ['updateTask(id: $other, discard: { labels: ["ux"] }, ifUnchangedSince: $token)', 'DOCUMENT_NOT_FOUND'],
  ['removeTask(id: $other, ifUnchangedSince: $token)', undefined],
])('A6: answers alike for what is hidden and what is missing: %s', async (field, code) => {
  const answerFor = async (other: string) => {
    const filled = field.replaceAll('$other', `"${other}"`).replace('$token', `"${oldToken}"`);
    const { data, errors } = await api.as(person('eve')).answer(`mutation { ${filled} { __typename } }`);
    expect(errors?.[0]?.extensions.code).toBe(code);
    return JSON.stringify({ data, errors }).replaceAll(other, 'other');
  };

  expect(await answerFor('hidden')).toBe(await answerFor('absent'));
});
