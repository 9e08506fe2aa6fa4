import { buildSchema } from 'graphql';
import { expect, it } from 'vitest';
import { anonymous } from '../../../access/principal.ts';
import { everyRight } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { Operations } from '../../../server/operation/operation-cache.ts';
import { resumedToken, sharingKeys } from '../../../server/subscriptions/sharing-key.ts';

const schema = buildSchema(`
  type Event { text: String, writes: [String] }
  type Query { viewer: String, builtInViewer: String, note(text: String): String }
  type Subscription { notes(text: String, after: String): Event }
`);
const rights = everyRight(checkDefinitions({}));

function prepared(query: string, subject = 'ann') {
  const operation = new Operations(schema, {}).find(query, undefined);
  if (!('document' in operation)) throw new Error(JSON.stringify(operation));
  return [operation, { query, principal: { ...anonymous, subject }, client: undefined, mayWrite: false }] as const;
}

it.each([
  ['subscription { notes(text: "she writes") { text } }', true],
  ['subscription { notes { writes: text } }', true],
  ['subscription { notes { ...Own } } fragment Own on Event { mine: writes }', false],
  ['{ note(text: "viewer") }', true],
  ['{ me: viewer }', false],
  ['{ builtInViewer }', false],
])('two users share a topic unless a selected field is personal: %s', (query, isShared) => {
  const topics = ['ann', 'bob'].map((subject) => sharingKeys(...prepared(query, subject), rights).topic);

  expect(topics[0] === topics[1]).toBe(isShared);
});

it('takes only an argument for the token with which a subscriber resumes', () => {
  expect(resumedToken(...prepared('subscription { notes(text: "after lunch") { text } }'))).toEqual({});
  expect(resumedToken(...prepared('subscription { notes(after: "token") { text } }'))).toBeUndefined();
});
