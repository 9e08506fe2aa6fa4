/**
 * Two worlds, one reader, with two replicas in each world and concurrent writes. Ann shares nothing with the reader,
 * and the worlds differ only in the texts that she writes. So the reader must be told the same in both, at each
 * replica, after each step. The histories leave out the undetectable mixtures that replica/crdt/unsettled.ts lists.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedWriter } from '../../access/guarded-writer.ts';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { Rights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import {
  anyone,
  boolean,
  claim,
  collection,
  mapOf,
  not,
  path,
  reference,
  setOf,
  string,
} from '../../definitions/language.ts';
import { conflictsOf, documentValue } from '../../replica/crdt/document.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import { LiveQueries } from '../../replica/query/live/live-queries.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { searchPath } from '../../replica/query/text/search.ts';
import { storedSet } from '../../replica/values/sets.ts';
import type { Value, ValueObject } from '../../replica/values/value.ts';
import { Site, SiteReplica, settleAll } from '../replica/query/site.ts';
import { replicaOf } from '../resolvers/state-replica.ts';
import { scaled } from '../seed.ts';
import { person } from './rights.ts';

const own = { owner: { eq: claim('sub') } };
const member = path('members', claim('sub')).eq(true);
const seated = { seats: { some: { user: { eq: claim('sub') } } } };
const conditions = [
  seated,
  seated,
  { ...seated, not: { seats: { none: { user: { eq: 'eve' } } } } },
  { or: [own, { seats: { none: { user: { eq: 'ann' } } }, isPrivate: { eq: false } }] },
  own,
  member,
  { crew: { contains: claim('sub') } },
  { or: [own, not({ crew: { contains: 'ann' } })] },
  { or: [own, not({ isPrivate: { eq: true } })] },
  { or: [member, { isPrivate: { eq: false } }] },
  { or: [own, { isPrivate: { exists: false } }] },
  { or: [own, not({ owner: { in: ['ann'] } })] },
];

/** @param isOfText whether the condition is that of the field `text`, in documents that everybody sees */
const definitionsBy = (condition: object, isOfText: boolean): Definitions => {
  const rulesBy = (where: object) => (isOfText ? { read: anyone, text: anyone(where) } : { read: anyone(where) });
  const [ofProjects, ofTasks] = [rulesBy(condition), rulesBy({ project: { is: condition } })];
  const [mine, inMine] = [anyone(own), anyone({ project: { is: own } })];
  return checkDefinitions({
    projects: collection(
      'Project',
      {
        owner: string({ index: true }),
        isPrivate: boolean(),
        members: mapOf(boolean()),
        crew: setOf(string()),
        text: string({ read: ofProjects.text }),
      },
      { search: ['text'], access: { read: ofProjects.read, create: mine, update: mine, remove: mine } },
    ),
    seats: collection(
      'Seat',
      { project: reference('projects', { reverse: 'seats' }), user: string() },
      {
        access: {
          read: [inMine, anyone({ user: { eq: claim('sub') } })],
          create: inMine,
          update: inMine,
          remove: inMine,
        },
      },
    ),
    tasks: collection(
      'Task',
      { project: reference('projects'), text: string({ read: ofTasks.text }) },
      {
        search: ['text'],
        access: { read: ofTasks.read, create: inMine, update: inMine, remove: inMine },
      },
    ),
  });
};

const projectIds = ['ann', 'bob', 'both'] as const;
const taskIds = ['ann', 'bob', 'both'] as const;
const orders: Readonly<Record<string, readonly OrderField[]>> = {
  projects: [{ path: ['owner'], direction: 'ASC' }],
  tasks: [{ path: ['project'], direction: 'ASC' }],
};

const write = fc.record({
  do: fc.constantFrom(
    'create',
    'create',
    'create',
    'edit',
    'edit',
    'invite',
    'dismiss',
    'replace members',
    'touch',
    'remove',
    'remove',
  ),
  user: fc.constantFrom('ann', 'bob'),
  at: fc.nat(1),
  collection: fc.constantFrom('projects', 'projects', 'tasks'),
  /** Whether the `_id`, and that of a task's project, is the one that both users choose. */
  isShared: fc.boolean(),
  isInShared: fc.boolean(),
  isPrivate: fc.boolean(),
  /** Of a write that was made earlier: how many entries of the log its user had not seen, and its age. */
  ago: fc.option(fc.nat(4), { nil: undefined, freq: 2 }),
});
type Write = typeof write extends fc.Arbitrary<infer Made> ? Made : never;

const step = fc.oneof(
  { weight: 8, arbitrary: write },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('reach the log'), at: fc.nat(1) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constantFrom('settle', "take Ann's id") }) },
);
type Step = typeof step extends fc.Arbitrary<infer Made> ? Made : never;

/** Both replicas begin with a project of Ann's, and a task in it. */
const beginning: readonly Step[] = [
  ...(['projects', 'tasks'] as const).map(
    (collection) =>
      ({
        do: 'create',
        user: 'ann',
        at: 0,
        collection,
        isShared: false,
        isInShared: false,
        isPrivate: true,
        ago: undefined,
      }) as const,
  ),
  { do: 'settle' },
];

/** All texts begin with this word. */
const search = { kind: 'gt', path: searchPath({ fields: [['text']], words: ['of'] }), value: 0 } as const;

const noCounters = () => false;
const shown = ({ id, state }: StoredDocument) => ({
  id,
  fields: documentValue(state),
  conflicts: conflictsOf(state),
});

const seat = (writer: GuardedWriter, project: string, user: string) =>
  writer.upsert('seats', `${user} in ${project}`, { project, user }, 'MERGE', noCounters);

/** A replica that is cut off between the steps, and what the reader has open there. */
class Place {
  readonly replica: SiteReplica;
  readonly #rights: Rights;
  readonly #live = new Map<string, readonly unknown[]>();

  constructor(site: Site, origin: string, definitions: Definitions, rights: Rights) {
    this.replica = new SiteReplica(site, origin, { indexes: definitions.indexes });
    this.#rights = rights;
    const { state } = this.replica;
    const live = new LiveQueries(state.durable);
    state.watch({ changed: (changes) => live.apply(changes) });
    for (const [collection, order] of Object.entries(orders)) {
      for (const first of [1, undefined]) {
        const name = `${collection} ${first}`;
        this.#live.set(name, [0]);
        new GuardedReplica(replicaOf(state, live), rights).live(
          { collection, filter: undefined, order, first, isCounted: true },
          ({ change: { after } }) => this.#live.set(name, [after.total, ...Array.from(after, shown)]),
          (error) => this.#live.set(name, [error]),
        );
      }
    }
  }

  /** What the reader is told. Lists, searches, counts and live queries must agree with single reads. */
  told(): unknown {
    const reader = new GuardedReader(this.replica.state.durable, this.#rights, undefined);
    return Object.entries(orders).map(([collection, order]) => {
      const ids = collection === 'tasks' ? taskIds : projectIds;
      const single = ids.flatMap((id) => reader.get(collection, id) ?? []).map(shown);
      const page = atOnce(reader.page({ collection, filter: undefined, order, first: 3 }));
      const listed = page.documents.map(shown);
      expect({
        listed: listed.toSorted((one, other) => (one.id < other.id ? -1 : 1)),
        found: atOnce(reader.page({ collection, filter: search, order: [] })).documents.map(shown),
        counts: [atOnce(page.totalCount()), atOnce(reader.count(collection))],
        window: this.#live.get(`${collection} 1`),
        live: this.#live.get(`${collection} undefined`),
      }).toEqual({
        listed: single,
        found: single.filter(({ fields }) => fields?.text !== undefined),
        counts: [single.length, single.length],
        window: [single.length, ...listed.slice(0, 1)],
        live: [single.length, ...listed],
      });
      return single;
    });
  }
}

class World {
  readonly places: readonly Place[];
  readonly #site = new Site();
  readonly #definitions: Definitions;
  readonly #secret: string;

  constructor(definitions: Definitions, reader: string, secret: string) {
    const rights = rightsByRules(definitions)(person(reader));
    this.places = ['a.aaaaaaaa', 'b.bbbbbbbb'].map((origin) => new Place(this.#site, origin, definitions, rights));
    this.#definitions = definitions;
    this.#secret = secret;
  }

  /** @returns what the reader is told at each replica */
  play(one: Step): unknown {
    const replicas = this.places.map(({ replica }) => replica);
    for (const replica of replicas) replica.step({ kind: 'cutOff' });
    if ('user' in one) this.#as(one.user, one.at, (writer) => this.#write(writer, one), one.ago);
    else settleAll(this.#site, 'at' in one ? replicas.slice(one.at, one.at + 1) : replicas);
    if (one.do !== "take Ann's id") return this.#told();
    const fields = { owner: 'bob', isPrivate: false, members: { bob: true }, crew: storedSet(['bob']) };
    this.#as('bob', 0, (writer) => {
      writer.upsert('projects', 'ann', fields, 'MERGE', noCounters);
      seat(writer, 'ann', 'bob');
    });
    settleAll(this.#site, replicas);
    const told = this.#told();
    this.#as('bob', 0, (writer) => atOnce(writer.remove('projects', 'ann', this.#definitions)));
    settleAll(this.#site, replicas);
    return told;
  }

  #told = () => this.places.map((place) => place.told());

  #as(user: string, at: number, request: (writer: GuardedWriter) => unknown, ago?: number): void {
    const rights = rightsByRules(this.#definitions)(person(user));
    const replica = this.places[at]?.replica;
    if (replica === undefined) return;
    const token = decodeToken(replica.state.token, 'basedOn');
    const basedOn = { ...token, position: Math.max(0, token.position - (ago ?? 0)), journaled: new Map() };
    const earlier = { basedOn, writtenAt: this.#site.time - (ago ?? 0), client: undefined, isDefaultClient: false };
    replica.write((view) => request(new GuardedWriter(view, rights, user)), ago === undefined ? undefined : earlier);
  }

  #write(writer: GuardedWriter, { do: action, user, collection, isShared, isInShared, isPrivate }: Write): void {
    const id = isShared ? 'both' : user;
    const text = user === 'ann' ? `of ${this.#secret}` : 'of Bob';
    const members = { [user]: true, [user === 'ann' ? 'cy' : 'eve']: true };
    const crew = storedSet(Object.keys(members));
    const set = (key: string, value: Value) =>
      writer.update(collection, id, [{ kind: 'set', path: [key], value, as: undefined }], noCounters);
    const upsert = (fields: ValueObject) => writer.upsert(collection, id, fields, 'MERGE', noCounters);
    // Bob may save all fields again before a merge. Ann leaves her members as they are.
    const isSaved = user === 'bob' || writer.get(collection, id) === undefined;
    if (action === 'touch') upsert({});
    if (action === 'remove' && !isShared) atOnce(writer.remove(collection, id, this.#definitions));
    else if (action === 'create' && collection === 'tasks') upsert({ project: isInShared ? 'both' : user, text });
    else if (action === 'create' && isSaved)
      upsert({
        owner: user,
        isPrivate: isPrivate || user === 'ann',
        members: { [user]: true },
        crew: storedSet([user]),
        text,
      });
    else if (action === 'invite' && user === 'bob') upsert({ members, crew });
    else if (action === 'replace members' && user === 'bob') {
      set('members', members);
      set('crew', crew);
    } else if (action === 'dismiss') atOnce(writer.remove('seats', `eve in ${id}`, this.#definitions));
    else set('text', text);
    if (action === 'create' && collection === 'projects') seat(writer, id, user);
    if (action === 'invite' && collection === 'projects' && user === 'bob') seat(writer, id, 'eve');
  }
}

it(
  'A15, R1, R2, R3: a reader cannot tell apart two sites whose replicas merge writes that the reader may not see',
  async () => {
    const definitions = fc.constantFrom(
      ...conditions.flatMap((one) => [definitionsBy(one, false), definitionsBy(one, true)]),
    );
    const histories = fc.array(step, { minLength: 10, maxLength: 30, size: 'max' });
    const property = fc.property(definitions, fc.constantFrom('bob', 'eve'), histories, (rules, reader, history) => {
      const [one, other] = [new World(rules, reader, 'red'), new World(rules, reader, 'green')];
      for (const next of [...beginning, ...history, { do: 'settle' } as const])
        expect(one.play(next)).toEqual(other.play(next));
    });
    await fc.assert(property, { numRuns: scaled(50) });
  },
  scaled(300_000),
);
