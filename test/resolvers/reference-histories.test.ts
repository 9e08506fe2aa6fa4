/**
 * Live queries and aggregates over references: random histories of a site, compared with fresh evaluations after
 * every transaction.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { allRights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { invariant } from '../../common/invariant.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { atOnce, Turns } from '../../replica/environment/turns.ts';
import type { GroupingDefinition } from '../../replica/query/aggregates/grouping.ts';
import { LiveQueries } from '../../replica/query/live/live-queries.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { PrivateView } from '../../replica/transactions/private-view.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { type LiveAggregateShape, openLiveAggregate } from '../../resolvers/aggregates.ts';
import { openLiveBy } from '../../resolvers/live.ts';
import { OperationTurns } from '../../resolvers/operation-turns.ts';
import type { LiveResult } from '../../resolvers/streams.ts';
import { followedFilter } from '../../resolvers/typed/followed-filter.ts';
import { liveBy } from '../../resolvers/typed/subscriptions.ts';
import { person } from '../access/rights.ts';
import { asClient, expectSame } from '../replica/query/clients.ts';
import { asClientOfGroups, groupsOf, spelt } from '../replica/query/groups.ts';
import { assertHistories, historiesMilliseconds } from '../replica/query/histories.ts';
import { freshly } from '../replica/query/queries.ts';
import { Site, SiteReplica, type SiteStep, settleAll } from '../replica/query/site.ts';
import { type Followed, LiveClient } from './live-client.ts';
import { conditions, definitions, matchesOf, type Name, sightOf, type Where } from './reference-conditions.ts';
import { replicaOf } from './state-replica.ts';

interface Asked {
  readonly name: Name;
  readonly where: Where;
  readonly first: number | undefined;
  /** Whether the client sees only what the rules allow, which follow references, too. */
  readonly hasRules: boolean;
}

interface Write {
  readonly name: Name;
  readonly id: string;
  /** Undefined: removes the document. */
  readonly fields: object | undefined;
}

type Step =
  | { readonly kind: 'write'; readonly writes: readonly Write[] }
  /** Both replicas send everything, and follow the log to its end. */
  | { readonly kind: 'settle' }
  /** The clients connect to this replica. */
  | { readonly kind: 'connect' }
  /** Whether the clients read their events. */
  | { readonly kind: 'read'; readonly isReading: boolean }
  | SiteStep;

const ids = fc.constantFrom('1', '2', '3');
/** Sums of these depend on the order of additions, unless they are exact. */
const costs = fc.constantFrom(0.1, 0.2, 1e16, -1e16, 1e300, -1e300);
const someOf = (fields: Readonly<Record<string, fc.Arbitrary<unknown>>>) => fc.record(fields, { requiredKeys: [] });
const writes: fc.Arbitrary<Write> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      name: fc.constant('notes'),
      id: ids,
      fields: someOf({ n: fc.nat(5), cost: costs, project: ids }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      name: fc.constant('projects'),
      id: ids,
      fields: someOf({ isOpen: fc.boolean(), main: ids }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ name: fc.constantFrom('notes', 'projects'), id: ids, fields: fc.constant(undefined) }),
  },
);

const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({ kind: fc.constant('write'), writes: fc.array(writes, { minLength: 1, maxLength: 3 }) }),
  },
  { weight: 6, arbitrary: fc.constant<Step>({ kind: 'settle' }) },
  { weight: 3, arbitrary: fc.constant<Step>({ kind: 'connect' }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('read'), isReading: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('cutOff', 'reach', 'load') }) },
);

const asked: fc.Arbitrary<Asked> = fc.constantFrom<Name>('notes', 'projects').chain((name) =>
  fc.record({
    name: fc.constant(name),
    where: fc.oneof({ weight: 1, arbitrary: conditions(name, 0) }, { weight: 3, arbitrary: conditions(name, 2) }),
    first: fc.constantFrom(undefined, undefined, 2),
    hasRules: fc.boolean(),
  }),
);

const histories = fc.record({
  asked,
  happenings: fc.array(fc.tuple(fc.nat(1), steps), { minLength: 4, maxLength: 16, size: 'max' }),
});

const grouping: Readonly<Record<Name, GroupingDefinition>> = {
  notes: {
    groupBy: [['project']],
    compute: (['sum', 'avg', 'min', 'max'] as const).map((kind) => ({ kind, path: ['cost'] })),
  },
  projects: { groupBy: [['isOpen']], compute: [] },
};

const turns = new OperationTurns(new Turns({ elapsed: () => 0, next: setImmediate, milliseconds: 1 }));
const isCounter = () => false;
const rightsOf = rightsByRules(definitions);
const somebody = person('somebody');

function request(view: PrivateView, { name, id, fields }: Write): void {
  if (fields === undefined) view.remove(name, id);
  else view.upsert(name, id, objectFromJson(fields, 'document'), 'MERGE', isCounter);
}

/** One replica, and how clients follow a query there. */
class Server {
  readonly replica: SiteReplica;
  readonly documents: Followed<readonly StoredDocument[], LiveResult>;
  readonly groups: Followed<readonly string[], LiveAggregateShape>;

  /** @param changed called after each transaction */
  constructor(site: Site, origin: string, { name, where, first, hasRules }: Asked, changed: () => void) {
    this.replica = new SiteReplica(site, origin, {});
    const { state } = this.replica;
    const { durable } = state;
    const live = new LiveQueries(durable, 0);
    state.watch({
      changed: (changes) => {
        live.apply(changes);
        changed();
      },
    });
    const definition = definitions.get(name);
    invariant(definition !== undefined, 'it is defined above');
    const rights = hasRules ? rightsOf(somebody) : allRights;
    const replica = new GuardedReplica(replicaOf(state, live), rights);
    const context = () => ({ definitions, replica, turns, reader: new GuardedReader(durable, rights, 'somebody') });
    const fresh = () => matchesOf(sightOf(durable, hasRules), name, where);
    this.documents = {
      open: (after) => {
        const { definition: present, sources, open } = atOnce(liveBy(definition, { where, first }, context(), false));
        return openLiveBy({ definition: present, sources, open }, context(), after);
      },
      nothing: [],
      apply: (documents, { change }) => asClient(documents, change),
      check: (documents) => expectSame(documents, freshly(fresh(), undefined, []).slice(0, first)),
    };
    this.groups = {
      open: (after) => {
        const query = { collection: name, definition: grouping[name], first: undefined };
        return openLiveAggregate(
          context(),
          { ...query, ...atOnce(followedFilter(definition, where, context())) },
          after,
        );
      },
      nothing: [],
      apply: (shown, { change }) => asClientOfGroups(shown, change),
      check: (shown) => {
        const wanted = spelt(groupsOf(fresh(), grouping[name]));
        if ([...shown].sort().join() !== [...wanted].sort().join()) expect(shown).toEqual(wanted);
      },
    };
  }
}

/** @returns how often a client that came back got only what had changed */
async function run(query: Asked, happenings: readonly (readonly [number, Step])[]): Promise<number> {
  const site = new Site();
  const check = () => {
    for (const client of [documents, groups]) client.check();
  };
  const servers = ['a.aaaaaaaa', 'b.bbbbbbbb'].map((origin) => new Server(site, origin, query, () => check()));
  const [server] = servers;
  invariant(server !== undefined, 'there are two');
  const documents = new LiveClient(server.documents);
  const groups = new LiveClient(server.groups);
  let resumed = 0;
  const connect = async (to: Server) => {
    for (const isWhole of [await documents.connect(to.documents), await groups.connect(to.groups)])
      resumed += isWhole ? 0 : 1;
  };
  await connect(server);
  const settle = () =>
    settleAll(
      site,
      servers.map(({ replica }) => replica),
    );
  for (const [index, step] of happenings) {
    const at = servers[index] ?? server;
    switch (step.kind) {
      case 'write':
        at.replica.write((view) => {
          for (const write of step.writes) request(view, write);
        });
        break;
      case 'settle':
        settle();
        break;
      case 'connect':
        await connect(at);
        break;
      case 'read':
        for (const client of [documents, groups]) client.read(step.isReading);
        break;
      default:
        at.replica.step(step);
    }
  }
  settle();
  // The clients have the same at both replicas.
  for (const each of servers) await connect(each);
  for (const client of [documents, groups]) client.close();
  return resumed;
}

describe('live queries and aggregates that follow references', () => {
  it('count no more documents than can be read again in one turn', () => {
    const { state } = new SiteReplica(new Site(), 'a.aaaaaaaa', {});
    const replica = new GuardedReplica(replicaOf(state, new LiveQueries(state.durable)), allRights);
    const definition = definitions.get('notes');
    invariant(definition !== undefined, 'it is defined above');
    const reader = new GuardedReader(state.durable, allRights, undefined);
    const mostFor = (where: Where) =>
      atOnce(liveBy(definition, { where, first: 0 }, { definitions, replica, reader }, true)).definition.most;
    expect(mostFor({ n: { lt: 1 } })).toBeUndefined();
    expect(mostFor({ project: { is: {} } })).toBe(liveLimits.liveDocuments);
  });

  it(
    'L36: equal a fresh evaluation after every transaction, also at a client that comes back to another replica',
    async () => {
      let resumed = 0;
      await assertHistories(
        fc.property(histories, async ({ asked: query, happenings }) => {
          resumed += await run(query, happenings);
        }),
      );
      expect(resumed).toBeGreaterThan(0);
    },
    historiesMilliseconds,
  );
});
