/** The order in which waiting subscriptions start. */
import { expect, it } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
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
    start: (clients: string) => Promise.all([...clients].map(start)),
    trace: () => trace.trim(),
  };
}

it('starts a few in each turn, and lets no client hold up the others', async () => {
  const { start, trace } = open();
  await start(`${'a'.repeat(15)}bcb`);
  expect(trace()).toBe('aaa aaa aaa aab bca aaa');
});

it('refuses a client beyond its share, and all beyond the limit, until there is room', async () => {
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

it('starts the clients who ask the same one after another', async () => {
  const { start, trace } = open();
  await start('xxxabcABC');
  expect(trace()).toBe('xxx aAb BcC');
});

it('starts a client whose write waits before the others, and each of its subscriptions once', async () => {
  const { admissions, start, trace } = open();
  const started = start('xxxabcdee');
  admissions.hurry('e');
  admissions.hurry('nobody');
  await started;
  expect(trace()).toBe('xxx eea bcd');
});

it('lets clients whose writes wait take turns with the others', async () => {
  const { admissions, start, trace } = open();
  const started = start(`xxxabc${'d'.repeat(10)}e`);
  admissions.hurry('d');
  admissions.hurry('e');
  await started;
  expect(trace().replaceAll(' ', '')).toBe('xxxddddddddaebddc');
});

it('starts none while a socket arrives in every turn, and goes on in the first turn without one', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxa');
  for (let turn = 0; turn < 2_000; turn += 1) {
    arrivals.noteSocket();
    await new Promise(setImmediate);
  }
  await started;
  expect(trace()).toBe(`xxx${' '.repeat(2_001)}a`);
});

it('takes its usual share of the time if sockets never stop arriving', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxabcdef');
  for (; !trace().endsWith('f'); await new Promise(setImmediate)) arrivals.noteSocket();
  await started;
  expect(trace()).toBe(`xxx${' '.repeat(socketLimits.handshakeWaitMilliseconds)}abc${' '.repeat(20)}def`);
});

it('starts none in a turn in which a request has arrived, and goes on in the first without one', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxabcdef');
  for (let turn = 0; turn < 5; turn += 1) {
    arrivals.noteRequest();
    await new Promise(setImmediate);
  }
  await started;
  expect(trace()).toBe(`xxx${' '.repeat(6)}abc def`);
});

it('still starts subscriptions if a request arrives in every turn', async () => {
  const { arrivals, start, trace } = open();
  const started = start('xxxabcdef');
  for (; !trace().endsWith('f'); await new Promise(setImmediate)) arrivals.noteRequest();
  await started;
  expect(trace()).toBe(['xxx', 'abc', 'def'].join(' '.repeat(20)));
});

it('starts a single subscription at once, whatever has arrived before', () => {
  const { arrivals, start, trace } = open();
  arrivals.noteRequest();
  void start('a');
  expect(trace()).toBe('a');
});
