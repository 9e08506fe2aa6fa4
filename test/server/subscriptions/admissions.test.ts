/** The order in which waiting subscriptions start. */
import { expect, it, vi } from 'vitest';
import { Turns } from '../../../replica/environment/turns.ts';
import { Admissions } from '../../../server/subscriptions/admissions.ts';
import { Arrivals, Precedence } from '../../../server/traffic/precedence.ts';

/** A turn has time for three starts. */
function open(maximum?: number) {
  let trace = '';
  const next = (call: () => void) =>
    setImmediate(() => {
      trace += ' ';
      call();
    });
  const elapsed = () => trace.length;
  const turns = new Turns({ elapsed, next, milliseconds: 3 });
  const arrivals = new Arrivals();
  const admissions = new Admissions(turns, new Precedence(arrivals, elapsed), maximum);
  const start = async (client: string) => {
    const admitted = admissions.enter({ client, group: client.toLowerCase(), bytes: 1 });
    if (admitted) await admitted;
    trace += client;
  };
  return {
    admissions,
    arrivals,
    turns,
    start: (clients: string) => Promise.all([...clients].map(start)),
    trace: () => trace.trim(),
  };
}

it('L79: starts a few in each turn, and lets no client hold up the others', async () => {
  const { start, trace } = open();
  await start(`${'a'.repeat(15)}bcb`);
  expect(trace()).toBe('aaa aaa aaa aab bca aaa');
});

it('L79: refuses a client beyond its share, and all beyond the limit, until there is room', async () => {
  const { admissions, start } = open(8);
  const all = [start('xxxaa'), start('a'), start('bbccdd'), start('e')];
  expect(admissions.isCrowded).toBe(true);
  const codes = await Promise.all(
    all.map((some) =>
      some.then(
        () => 'started',
        ({ code }) => code,
      ),
    ),
  );
  expect(codes).toEqual(['started', 'SERVER_BUSY', 'started', 'SERVER_BUSY']);
  await start('ae');
  expect(admissions.isCrowded).toBe(false);
});

it('L79: starts the clients who ask the same one after another', async () => {
  const { start, trace } = open();
  await start('xxxabcABC');
  expect(trace()).toBe('xxx aAb BcC');
});

it('L79: keeps turns short while sockets arrive, but not for ever', async () => {
  const { admissions, start, trace } = open();
  const started = start('xxxa');
  for (; !trace().endsWith('a'); await new Promise(setImmediate)) admissions.socketArrived();
  await started;
  expect(trace()).toMatch(/^xxx {8,}a$/);
});

it('L89: does not wait for sockets while the turns are long anyway', async () => {
  const { admissions, turns, start, trace } = open();
  vi.spyOn(turns, 'isStretched', 'get').mockReturnValue(true);
  const started = start('xxxa');
  for (; !trace().endsWith('a'); await new Promise(setImmediate)) admissions.socketArrived();
  await started;
  expect(trace()).toBe('xxx a');
});

it('L100: starts none in a turn in which a request has arrived, and goes on in the first without one', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxabcdef');
  for (let turn = 0; turn < 5; turn += 1) {
    arrivals.note();
    await new Promise(setImmediate);
  }
  await started;
  expect(trace()).toBe(`xxx${' '.repeat(6)}abc def`);
});

it('L100: still starts subscriptions if a request arrives in every turn', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxabcdef');
  for (; !trace().endsWith('f'); await new Promise(setImmediate)) arrivals.note();
  await started;
  expect(trace()).toBe(['xxx', 'abc', 'def'].join(' '.repeat(20)));
});

it('L100: starts a single subscription at once, whatever has arrived before', () => {
  const { arrivals, start, trace } = open();
  arrivals.note();
  void start('a');
  expect(trace()).toBe('a');
});
