/** When the handshakes of new sockets are answered. */
import { expect, it } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { Handshakes } from '../../../server/websocket/handshakes.ts';

/** @param arrivals for each turn, the letter of a socket that arrives, or a dot @returns what each turn has answered */
function answersTo(arrivals: string, turnMilliseconds = 1): string[] {
  const turns: string[] = [];
  const due: (() => void)[] = [];
  const handshakes = new Handshakes(() => turns.length * turnMilliseconds, { inNextTurn: (call) => due.push(call) });
  let answered = '';
  for (const socket of arrivals) {
    if (socket !== '.') handshakes.add(() => (answered += socket));
    for (const call of due.splice(0)) call();
    turns.push(answered);
    answered = '';
  }
  expect([handshakes.waiting, due]).toEqual([0, []]);
  return turns;
}

it('L79: answers a single socket in the next turn', () => {
  expect(answersTo('a..b.')).toEqual(['', 'a', '', '', 'b']);
});

it('L79: answers none while sockets arrive, and then a few in each turn', () => {
  expect(answersTo('abcdef..')).toEqual(['', '', '', '', '', '', 'abcd', 'ef']);
});

it('L79: keeps up with sockets that arrive in most turns', () => {
  expect(answersTo('abc.def.').join(' ')).toBe('   abc    def');
});

it('L79: answers after a while, even if sockets never stop arriving', () => {
  const turns = answersTo(`${'a'.repeat(socketLimits.handshakeWaitMilliseconds + 3)}${'.'.repeat(3_000)}`);
  expect(turns.indexOf('a')).toBe(socketLimits.handshakeWaitMilliseconds);
});

it('L89: answers more in each turn if the turns are long', () => {
  expect(answersTo('abcdefgh..', 30).slice(-2)).toEqual(['abcdef', 'gh']);
});
