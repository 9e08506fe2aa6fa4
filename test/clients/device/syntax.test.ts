/** The client reads a document by its syntax tree, so a string, a comment or an alias decides nothing. */
import { expect, it } from 'vitest';
import { requestOf } from '../../../clients/client/api/requests.ts';
import { resultFrom } from '../../../clients/client/api/results.ts';
import { mayLackToken } from '../../../clients/client/users/absence.ts';
import { continuationOf } from '../../../clients/libraries/continuation.ts';
import { differByOffset } from '../../../clients/urql/seam.ts';

const requestWith = (text: string, variables: Record<string, unknown>) => ({
  document: text,
  text,
  variables,
  options: {},
});

it.each([
  ['mutation { updateTodos(set: { isDone: true }) { ids } }', true],
  ['mutation { ...Clear } fragment Clear on Mutation { ... { gone: removeTodos { ids } } }', true],
  ['mutation { createTodo(todo: { text: "remove the bins" }) { todo { updatedAt } } }', false],
  ['mutation Update { update: signIn { token } }', false],
])('suspects a missing token only behind a root field that may find nothing: %s', (text, isSuspected) => {
  expect(mayLackToken(requestOf(text, {}), resultFrom('server', { data: {} }))).toBe(isSuspected);
});

it.each([
  ['query ($n: Int) { todos(where: { text: { eq: "skip: $n" } }, rank: $n) { id } }', false],
  ['query ($n: Int) { todos(where: { text: { eq: "rank: $n" } }, skip: $n) { id } }', true],
  ['query ($n: Int) { todos(skip:$n) { id } }', true],
])('tells an offset by the argument that takes the variable: %s', (text, isOffset) => {
  expect(differByOffset(requestWith(text, { n: 0 }), requestWith(text, { n: 2 }))).toBe(isOffset);
});

it('continues a list by its cursor, whatever a comment says of the variable', () => {
  const text = `query ($next: String) {
    # formerly first: $next
    todos(after: $next) { nodes { id } pageInfo { endCursor } }
  }`;
  const data = { todos: { nodes: [{ id: 'a' }], pageInfo: { endCursor: 'one' } } };
  const page = { variables: {}, data };

  expect(continuationOf(page, requestWith(text, { next: 'one' }))?.after(page, { next: '' })).toEqual({ next: 'one' });
});
