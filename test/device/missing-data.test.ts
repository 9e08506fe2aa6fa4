/** What the engine says when it lacks rows or values: an error in the result, and nothing in the console. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Engine } from '../../clients/device/engine.ts';
import type { LocalAnswer, RowUpdate } from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { surveyOf } from '../../clients/device/needs/survey.ts';
import { identityKey } from '../../common/identity-key.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { resolvers } from './chat/resolvers.ts';
import { chatApp } from './chat/schema.ts';
import { manifestFor, operation, resultOf } from './device.ts';

const { manifest } = manifestFor(checkDefinitions(chatApp), ['like']);

const row = (collection: string, _id: string, fields: object = {}): RowUpdate => [
  collection,
  _id,
  { value: { _id, ...fields } },
];

interface Tools {
  find(collection: string): { readonly _id: string }[];
  get(collection: string, id: string): { readonly name?: string } | undefined;
}

function engineWith(own: object): Engine {
  return new Engine(manifest, {}, { ...resolvers, ...own }).extend(engineExtension);
}

const mergedOf = (answer: LocalAnswer) => (answer.kind === 'uncovered' ? answer.merged?.result : undefined);

describe('the console', () => {
  let reports: unknown[];
  beforeEach(() => {
    reports = [];
    const spy = vi.spyOn(console, 'error').mockImplementation((text) => reports.push(text));
    onTestFinished(() => spy.mockRestore());
  });

  const firstUser = { Query: { caller: (_: unknown, __: unknown, { find }: Tools) => Object(find('users'))[0]._id } };
  const ownName = { Query: { caller: (_: unknown, __: unknown, { get }: Tools) => get('users', 'ann')?.name } };

  it.each([firstUser, ownName])('is silent while autoSync finds out which rows a resolver needs', (own) => {
    atOnce(engineWith(own).survey(operation('{ caller }'), [], surveyOf));

    expect(reports).toEqual([]);
  });

  it.each([firstUser, ownName])('is silent when a partial answer lacks the row of a resolver', (own) => {
    const answer = engineWith(own).query({ ...operation('{ caller }'), partial: true });

    expect(mergedOf(answer)?.errors).toMatchObject([{ path: ['caller'], extensions: { code: 'NOT_SYNCED' } }]);
    expect(reports).toEqual([]);
  });

  it('is silent when an unsent row lacks a value that the server will give it', () => {
    const engine = engineWith({ Message: { isMine: ({ rank }: { rank?: number }) => rank && rank > 0 } });
    const write = operation('mutation { upsertMessage(message: { _id: "m", chat: "c" }) { __typename } }');
    const rows = [row('chats', 'c', { members: ['ann'] })];
    engine.update({ scopes: [{ collection: 'messages' }, { collection: 'chats' }], rows, operations: [write] });

    const answer = engine.query(operation('{ message(id: "m") { isMine } }'));

    expect(mergedOf(answer)?.errors).toMatchObject([{ path: ['message', 'isMine'] }]);
    expect(reports).toEqual([]);
  });

  it('reports a resolver that fails although the device has all that it reads', () => {
    const engine = engineWith(ownName);
    engine.update({ scopes: [{ collection: 'users' }], rows: [row('users', 'ann')] });

    engine.query(operation('{ caller }'));

    expect(reports).toEqual(['resolvers.Query.caller failed:']);
  });

  it('reports a mutation that fails, but not each replay of it', () => {
    const engine = engineWith({ Mutation: { like: resolvers.Query.broken } });
    const like = operation('mutation { like(id: "m") }');

    engine.attempt(like);
    engine.update({ operations: [like] });

    expect(reports).toEqual(['resolvers.Mutation.like failed:']);
  });
});

describe('a stored value whose document the device lacks', () => {
  function answerWith(query: string, valueWith: (stub: object) => unknown) {
    const engine = engineWith({});
    engine.update({ scopes: [{ collection: 'users' }], rows: [row('users', 'bob')] });
    const id = Object(resultOf(engine.query(operation('{ user(id: "bob") { id } }'))).data).user.id;
    engine.update({ scopes: [], rows: [['users', 'bob', undefined]] });
    const value = valueWith({ [identityKey]: id });
    return mergedOf(engine.query({ ...operation(query), values: { at: () => value } }));
  }

  it('is an error at its path', () => {
    const result = answerWith('{ user(id: "bob") { name } }', (stub) => stub);

    expect(result?.errors).toMatchObject([{ path: ['user'], extensions: { code: 'NOT_SYNCED' } }]);
  });

  it('is an error within a value too', () => {
    const result = answerWith('{ message(id: "m") { text sender { name } } }', (sender) => ({ text: 'hi', sender }));

    expect(result).toMatchObject({
      data: { message: { text: 'hi', sender: null } },
      errors: [{ path: ['message', 'sender'], extensions: { code: 'NOT_SYNCED' } }],
    });
  });
});
