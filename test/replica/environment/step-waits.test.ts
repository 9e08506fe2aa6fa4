import { expect, it } from 'vitest';
import { pausedUntil } from '../../../replica/environment/step-waits.ts';
import { atOnce, each, Turns } from '../../../replica/environment/turns.ts';

const never = new Promise<void>(() => {});
const newTurns = () => new Turns({ elapsed: () => 0, next: setImmediate, milliseconds: 5 });

it('the work of a request goes on after its promise, and other work does not wait with it', async () => {
  const turns = newTurns();
  const ended: string[] = [];
  let resolve = () => {};
  const promise = new Promise<void>((resolved) => {
    resolve = resolved;
  });

  const waiting = Promise.resolve(turns.run(pausedUntil(promise))).finally(() => ended.push('waiting'));
  turns.run(each(['a', 'b'], (name) => ended.push(name)));
  await turns.later();
  expect(ended).toEqual(['a', 'b']);
  resolve();

  expect(await waiting).toBe(true);
});

it('work without pauses and work in the background, such as the line of commits, never wait', async () => {
  expect(atOnce(pausedUntil(never))).toBe(false);
  expect(await newTurns().inBackground(pausedUntil(never))).toBe(false);
});

it('a wait that nobody has taken holds up no request', () => {
  pausedUntil(never).next();

  expect(newTurns().run(each([1, 2, 3], () => {}))).toBeUndefined();
});
