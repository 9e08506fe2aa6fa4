/** Objects that programs built against the types of a release still compile. The type check runs these tests. */
import { expect, expectTypeOf, it } from 'vitest';
import { collection, defineCollections, type ScheduleTools, schedule, string } from '../../definitions/language.ts';
import type { DocumentReader, DocumentWriter, Replica, View } from '../../replica/store/library.ts';
import type { EmbeddedTideline } from '../../server/embedded.ts';

const collections = { notes: collection('Note', { title: string() }) };
type Tools = ScheduleTools<typeof collections>;

function unused(): never {
  throw new Error('the test does not call this tool');
}

const of1d97a457: Tools = {
  dueAt: '2026-02-28T03:00:00.000Z',
  signal: new AbortController().signal,
  get: unused,
  find: unused,
  transaction: async (run) => run({ get: unused, upsert: unused, update: unused, remove: () => true }),
};

async function eraseNote({ count, erase }: Tools): Promise<number> {
  await erase('notes', 'a');
  return count('notes');
}

it('A handler takes the tools that a test built for 0.1.0', async () => {
  const removeNote = (tools: Tools) => tools.transaction(({ remove }) => remove('notes', 'a'));

  expect(await removeNote(of1d97a457)).toBe(true);
});

it('A handler calls the tools of 0.2.0 without a check', async () => {
  const erased: string[] = [];
  const tools: Tools = { ...of1d97a457, count: async () => 2, erase: async (_, id) => void erased.push(id) };

  expect(await eraseNote(tools)).toBe(2);
  expect(erased).toEqual(['a']);
  expectTypeOf<Parameters<Tools['erase']>[0]>().toEqualTypeOf<'notes'>();
});

it('A schedule takes handlers with the exported type, with a type of their own, and with none', () => {
  defineCollections(collections, {
    schedules: {
      exported: schedule('0 3 * * *', eraseNote),
      counting: schedule('0 3 * * *', (tools: Tools) => tools.transaction(({ count }) => count('notes'))),
      own: schedule('0 3 * * *', (tools: { endSessions(subject: string): unknown }) => tools.endSessions('ann')),
      inferred: schedule('0 3 * * *', ({ count }) => expectTypeOf(count('notes')).toEqualTypeOf<Promise<number>>()),
    },
  });
});

it('A view, a writer and a replica need only the members of preview 2', () => {
  type OfWriter = 'stored' | 'upsert' | 'update' | 'remove' | 'evict';
  type OfState = 'id' | 'status' | 'counters' | 'watchStatus' | 'ready' | 'token' | 'waitFor' | 'close';
  type OfRequests = 'read' | 'begin' | 'beginOnce' | 'commit' | 'writesBy' | 'changes' | 'transactions';
  type OfLive = 'live' | 'prepareLive' | 'liveAggregate' | 'prepareLiveAggregate';

  expectTypeOf<DocumentReader & Disposable & Pick<View, 'token' | 'close'>>().toExtend<View>();
  expectTypeOf<DocumentReader & Pick<DocumentWriter, OfWriter>>().toExtend<DocumentWriter>();
  expectTypeOf<Pick<Replica, OfState | OfRequests | OfLive>>().toExtend<Replica>();
});

it('A program reads their later members without a check', () => {
  expectTypeOf<DocumentWriter['time']>().toEqualTypeOf<number>();
  expectTypeOf<Replica['isWhole']>().toEqualTypeOf<boolean>();
  expectTypeOf<ReturnType<View['changedIds']>>().toEqualTypeOf<Iterable<string>>();
});

it('An embedded server that a test built for preview 2 needs no drain', () => {
  expectTypeOf<Omit<EmbeddedTideline, 'drain'>>().toExtend<EmbeddedTideline>();
  expectTypeOf<EmbeddedTideline['drain']>().toExtend<() => Promise<void>>();
});
