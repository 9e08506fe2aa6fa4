/** When the handshakes of new sockets are answered. */
import { expect, it } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { Arrivals } from '../../../server/traffic/precedence.ts';
import { Handshakes } from '../../../server/websocket/handshakes.ts';

/**
 * @param arrivals for each turn, the letter of a socket that arrives, `!` for a request, or a dot
 * @returns what each turn has answered
 */
function answersTo(arrivals: string, turnMilliseconds = 1): string[] {
  const turns: string[] = [];
  const due: (() => void)[] = [];
  const elapsed = () => turns.length * turnMilliseconds;
  const requests = new Arrivals();
  const inNextTurn = (call: () => void) => due.push(call);
  const handshakes = new Handshakes(elapsed, { inNextTurn }, requests);
  let answered = '';
  for (const socket of arrivals) {
    if (socket === '!') requests.noteRequest();
    else if (socket !== '.') handshakes.add(() => (answered += socket));
    for (const call of due.splice(0)) call();
    turns.push(answered);
    answered = '';
  }
  expect([handshakes.waiting, due]).toEqual([0, []]);
  return turns;
}

it('answers a single socket in the next turn', () => {
  expect(answersTo('a..b.')).toEqual(['', 'a', '', '', 'b']);
});

it('answers none while sockets arrive, and then a few in each turn', () => {
  expect(answersTo('abcdef..')).toEqual(['', '', '', '', '', '', 'abcd', 'ef']);
});

it('keeps up with sockets that arrive in most turns', () => {
  expect(answersTo('abc.def.').join(' ')).toBe('   abc    def');
});

it('answers after a while, even if sockets never stop arriving', () => {
  const turns = answersTo(`${'a'.repeat(socketLimits.handshakeWaitMilliseconds + 3)}${'.'.repeat(3_000)}`);
  expect(turns.indexOf('aaaa')).toBe(socketLimits.handshakeWaitMilliseconds);
});

it('answers more in each turn if the turns are long', () => {
  expect(answersTo('abcdefgh..', 30).slice(-2)).toEqual(['abcdef', 'gh']);
});

it('answers none in a turn in which a request has arrived', () => {
  expect(answersTo('abcdef!!.!.').slice(6)).toEqual(['', '', 'abcd', '', 'ef']);
});

it('still answers if a request arrives in every turn', () => {
  const turns = answersTo(`abcdef${'!'.repeat(40)}`);
  expect([turns.indexOf('abcd'), turns.indexOf('ef')]).toEqual([20, 40]);
});
