/** What the resolvers of live queries need of a replica, over a state without I/O. */

import type { LiveQueries } from '../../replica/query/live/live-queries.ts';
import { changesSince, openedLiveAggregate, openedLiveQuery } from '../../replica/readers/live.ts';
import { Standing } from '../../replica/readers/standing.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ReplicaState } from '../../replica/state/state.ts';
import { turns } from '../../replica/store/machine.ts';

const missing = (): never => {
  throw new Error('this replica has no log, and takes no writes');
};

export function replicaOf(state: ReplicaState, live: LiveQueries): Replica {
  const durable = { state, live, standing: new Standing(state, { isInLog: true }) };
  const openView = () => state.durableViews.open(state.token);
  return {
    id: 'a.aaaaaaaa',
    ready: Promise.resolve(),
    siteFormat: 6,
    turns,
    get status() {
      return missing();
    },
    get counters() {
      return missing();
    },
    get events() {
      return missing();
    },
    get token() {
      return state.token;
    },
    get copyToken() {
      return missing();
    },
    get keys() {
      return missing();
    },
    get withdrawnCount() {
      return missing();
    },
    get idempotencyStamp() {
      return missing();
    },
    get forgetting() {
      return missing();
    },
    get spokes() {
      return missing();
    },
    get hub() {
      return missing();
    },
    get releasesWithDefaults() {
      return missing();
    },
    get otherSites() {
      return missing();
    },
    get recollection() {
      return missing();
    },
    get writtenDocuments() {
      return missing();
    },
    get versions() {
      return missing();
    },
    get erasures() {
      return missing();
    },
    isWhole: true,
    read: openView,
    live: (definition, next) => openedLiveQuery(durable, definition, next),
    prepareLive: (definition) => live.documents.prepare(definition, openView),
    changesSince: (collection, token) => changesSince(durable, collection, token),
    watches: live.watches,
    liveAggregate: (definition, next) => openedLiveAggregate(durable, definition, next),
    prepareLiveAggregate: (definition) => live.aggregates.prepare(definition, openView),
    writesBy: (author, range) => state.writes.by(author, range),
    waitFor: () => Promise.resolve(),
    indexStatuses: missing,
    watchStatus: missing,
    catchUp: missing,
    verifyToken: missing,
    statesBehindReasons: missing,
    begin: missing,
    beginOnce: missing,
    commit: missing,
    changes: missing,
    past: missing,
    transactions: missing,
    rehearse: missing,
    decided: missing,
    handOver: missing,
    close: missing,
  };
}
