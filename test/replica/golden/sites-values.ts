/** What linked sites store and exchange. */
import type { Delta } from '../../../replica/crdt/delta.ts';
import { contextAfter } from '../../../replica/names/spoke-names.ts';
import { deltas } from './values.ts';

const origin = 'east.spoke.a.aaaaaaaa';
const hub = new Map([['bob.bbbbbbbb', 7]]);

/** As the backlog has it. */
export const observingDelta: Delta = { ...deltas[0], origin, number: 9, context: contextAfter(4), observed: hub };

export const refreshDelta: Delta = {
  ...{ origin, number: 2, context: contextAfter(1), time: deltas[0].time },
  operations: ['bmw', 'vw'].map((id) => ({ collection: 'cars', id, operations: [] })),
  refresh: {
    ...{ after: `${origin} 1`, revision: `${origin} 2`, settings: { dropped: 3 }, listed: ['REMOVED', 'LEFT'] },
    ...{ confirmed: new Map([[origin, 9]]), checked: new Map([[origin, 10]]), seen: hub },
  },
};
