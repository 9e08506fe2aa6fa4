import { expect, it, vi } from 'vitest';
import { definitionChanges } from '../../cli/check/definition-changes.ts';
import { AppResolvers } from '../../clients/client/rows/app-resolvers.ts';
import { Engine } from '../../clients/device/engine.ts';
import type { RowUpdate } from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { defineCollections } from '../../definitions/language.ts';
import { outlineOf, valueFrom } from '../../resolvers/typed/result-outline.ts';
import { buildSchema } from '../../schema/schema.ts';
import { KeySeal } from '../../server/operation/result-seal.ts';
import { collections } from './chat/model.ts';
import { resolvers } from './chat/resolvers.ts';
import { chatApp } from './chat/schema.ts';
import { manifestFor, openSite, operation, resultOf } from './device.ts';
import { jobs } from './jobs.ts';

const definitions = checkDefinitions(chatApp);
const { manifest } = manifestFor(definitions);

it('a resolver that catches everything still pauses in a long scan', () => {
  const careless = vi.fn(resolvers.Query.careless);
  const engine = new Engine(manifest, {}, { Query: { careless } }).extend(engineExtension);
  const rows = Array.from(
    { length: 20_000 },
    (_, rank): RowUpdate => ['messages', `${rank}`, { value: { _id: `${rank}`, rank } }],
  );
  engine.update({ scopes: [{ collection: 'messages' }], rows });
  const answers: unknown[] = [];

  engine.watch(operation('{ careless }'), (answer) => answers.push(resultOf(answer).data));

  expect(careless).toHaveNthReturnedWith(1, -1);
  expect(answers).toEqual([{ careless: 20_000 }]);
});

it('a resolver gets no wrong roles from a server that shares nothing', () => {
  const annotate = (_: unknown, __: unknown, tools: { principal: { roles: string[] } }) => tools.principal.roles[0];
  const engine = new Engine(manifestFor(jobs, ['annotate']).manifest, {}, { Mutation: { annotate } }).extend(
    engineExtension,
  );

  const trial = engine.attempt(operation('mutation { annotate(job: "a") { _id } }'));

  expect(trial).toMatchObject({ kind: 'uncovered', holes: [{ path: ['annotate'] }] });
});

it('refuses a resolver that is no function, and warns once of a field that the server does not share', () => {
  using warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const app = new AppResolvers({ resolvers: { ...resolvers, Message: { loud: () => '' } } }, () => engineExtension);

  app.check({ ...manifest, subject: null, isUnlimited: false });
  expect(warn).not.toHaveBeenCalled();
  app.check(manifest);
  app.check(manifest);

  expect(warn.mock.calls).toEqual([[expect.stringContaining('resolvers.Message.loud')]]);
  expect(() => new AppResolvers({ resolvers: { Query: { me: 1 } } }, () => engineExtension)).toThrow(
    'resolvers.Query.me',
  );
  expect(() => new AppResolvers({ resolvers: { me: () => 1 } }, () => engineExtension)).toThrow('resolvers.me');
});

it('concurrent mutations each return the value of their run at the commit', async () => {
  await using site = await openSite(definitions);
  await site.send(operation('mutation { upsertChat(chat: { _id: "c", members: ["ann"] }) { __typename } }'));
  await site.store('messages', [{ _id: 'm', chat: 'c' }]);

  const results = await Promise.all([1, 2, 3].map(() => site.send(operation('mutation { like(id: "m") }'))));

  expect(results.map(({ data }) => data?.like).sort()).toEqual([1, 2, 3]);
});

it('only the key reads a recorded result, and a value that JSON would change is not kept', () => {
  const value = { name: 'Ann Smith', at: new Date(0), list: [1, null] };
  const text = new KeySeal('key').seal(outlineOf(value).json ?? '');
  const notKept = expect.objectContaining({ code: 'RESULT_NOT_KEPT' });

  expect(text + Buffer.from(text, 'base64url')).not.toContain('Smith');
  expect(valueFrom(new KeySeal('key').open(text), [])).toEqual(value);
  expect(() => valueFrom(new KeySeal('other').open(text), [])).toThrow(notKept);
  for (const odd of [new Set([1]), 1n, Number.NaN, { $: 0 }])
    expect(() => valueFrom(outlineOf({ odd }).json, [])).toThrow(notKept);
});

it('the check of a deploy tells when the app takes a generated name, and still knows the collection', () => {
  const taking = defineCollections(collections, {
    extend(builder, { shared }) {
      builder.queryField('chats', (t) => t.field({ type: ['Chat'], resolve: shared(resolvers.Query.chats) }));
    },
  });

  const changes = definitionChanges(buildSchema(checkDefinitions(collections)), buildSchema(checkDefinitions(taking)));

  expect(changes).toMatchObject([
    { effect: 'breaking', plural: 'chats' },
    { plural: 'Query', field: 'chats' },
  ]);
});
