/** Mutations of what keeps an earlier write from dropping what its client had not seen. */
import { inFile, type Mutation } from '../mutation.ts';

const change = (rule: string, what: string, find: string, replacement: string) => ({ rule, what, find, replacement });

export const ofEarlier: readonly Mutation[] = [
  ...inFile('replica/crdt/apply.ts', [
    change('M29', 'an earlier write covers its context', '=> isAmong(observed, dot)', '=> true'),
  ]),
  ...inFile('replica/crdt/map.ts', [
    change('M30', 'an earlier write has the time of its arrival', 'by.isEarlier ? earlierTime : time', 'time'),
    change('M30', 'an earlier write leaves no client in its stamps', '?? earlier.client', ''),
  ]),
  ...inFile('replica/crdt/seen-part.ts', [
    change('seen part', 'an earlier write names unseen dots', '!isAmong(kept, dot) || isAmong(surplus, dot)', 'true'),
    change(
      'seen part',
      'an earlier write is drafted against the whole document',
      'this.#part ? this.#part.root : whole',
      'whole',
    ),
    change(
      'seen part',
      'an earlier write resets unseen increments',
      '{ ...floor, up: then.up, down: then.down }',
      'floor',
    ),
    change('siblings', 'an earlier write adds siblings without end', 'most <= documentLimits.siblings', 'true'),
    change('siblings', 'an earlier write is refused for presence alone', 'isAmong(surplus, dot)', 'false'),
  ]),
];
