/** The state of the sync, without a server. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { finalErrors, RequestError } from '../../../../clients/connection/request-error.ts';
import {
  hasAllScopes,
  isLoad,
  isOpen,
  loadingOf,
  runsOf,
  type SyncEvent,
  type SyncState,
  tracksOf,
} from '../../../../clients/sync/state.ts';
import * as transitions from '../../../../clients/sync/transitions.ts';

const quiet = { changes: [], hasMore: false, token: 't', version: 'v', included: null, expired: null, keySalt: null };

function heard(state: SyncState, run: number, members: Partial<SyncEvent>): SyncState {
  const event = { ...quiet, ...members };
  return transitions.advanced(transitions.received(state, run, event), run, event);
}

/** What a reader and a healthy server do with a run. */
function served(before: SyncState, run: number, hasMore = false): SyncState {
  if (before.phase.kind === 'refused') return transitions.reopened(before);
  const isMain = run === before.run;
  const told = isOpen(before) ? transitions.amending(before) : transitions.asking(before);
  const state = isMain ? told : before;
  const joining = state.tracks.filter(({ lane }) => isMain && lane === 'joining');
  const changes = [
    ...joining.map(({ scope }) => ({ scope: scope.key, joined: true as const })),
    ...tracksOf(state, run).map(({ scope }) => ({ scope: scope.key, rows: [{ value: {} }], after: 'a' })),
  ];
  return heard(state, run, { changes, hasMore, isLast: !hasMore && isLoad(state, run) });
}

it('ends live with just the wanted scopes, whatever has happened before', async () => {
  const names = fc.subarray(['a', 'b', 'c', 'd', 'e', 'f']);
  const kinds = fc.constantFrom('want', 'want', 'grow', 'part', 'whole', 'whole', 'amend', 'lost', 'refused');
  const steps = fc.array(fc.tuple(kinds, names, fc.nat()), { maxLength: 30, size: 'max' });
  const property = fc.property(names, steps, (first, drawn) => {
    let keys = 0;
    let wanted = first;
    const scopes = (size?: number) => wanted.map((collection) => ({ collection, key: `k${keys++}`, size }));
    let state = transitions.wanted(transitions.initialState({ scopes: [], token: undefined }, undefined), scopes());
    for (const [kind, others, number] of drawn) {
      const run = runsOf(state).at(number % runsOf(state).length) ?? 0;
      if (kind === 'want') wanted = others;
      if (kind === 'want' || kind === 'grow')
        state = transitions.wanted(state, scopes(kind === 'grow' ? 9 : undefined));
      else if (kind === 'part' || kind === 'whole') state = served(state, run, kind === 'part');
      else if (kind === 'amend') state = isOpen(state) ? transitions.amending(state) : state;
      else if (kind === 'lost') state = transitions.lost(state, run, undefined);
      else state = transitions.refused(state, new RequestError(finalErrors('FORBIDDEN', '')));
      expect(runsOf(state).length).toBeLessThanOrEqual(4);
    }
    for (let round = 0; round < 10; round += 1) state = served(state, runsOf(state).at(-1) ?? 0);

    expect(state.whole.scopes.map(({ collection }) => collection).sort()).toEqual(wanted);
    expect([state.phase.kind, hasAllScopes(state), loadingOf(state)]).toEqual(['live', true, undefined]);
  });
  await fc.assert(property, { seed: 1, numRuns: 1_000 });
});

it.each([
  ['start', 'during each comparison', [{ scope: 'k', after: null }]],
  ['summary', 'before the server answers', []],
])('V36: resumes by %s if the line is cut %s', (kind, _, changes) => {
  const scopes = [{ collection: 'a', key: 'k' }];
  let state = transitions.wanted(transitions.initialState({ scopes, token: undefined }, undefined), scopes);

  for (let attempt = 0; attempt < 10; attempt += 1)
    state = transitions.lost(heard(state, state.run, { changes, hasMore: true }), state.run, undefined);

  expect(state.tracks).toMatchObject([{ resume: { kind } }]);
});
