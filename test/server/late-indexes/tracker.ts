/** An issue tracker whose collections are too large to be scanned for a request, and a count of the records read. */

import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { vi } from 'vitest';
import { indexLimits } from '../../../common/limits/indexes.ts';
import { type Line, Turns } from '../../../replica/environment/turns.ts';
import * as observers from '../../../replica/query/indexes/read-observer.ts';
import { PrefixIndexes } from '../../../replica/state/indexes/prefix-indexes.ts';
import { IndexBuilder } from '../../../replica/sync/index-builder.ts';
import { admin } from '../../access/closed-site.ts';
import type { EmbeddedServer, Environment } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { adminSecret, jwtSecret } from '../identity/tokens.ts';

/** Of each large collection. */
export const size = 1.5 * indexLimits.readWithoutWait.documents;
export const large = ['comments', 'issues', 'memberships'];
const teams = size / 5;

/** What a deploy adds to the issues: an index on `points`, or a non-null title, which needs one of incomplete issues. */
export type Addition = 'nothing' | 'index' | 'required';

const definitions = (added: Addition) => `
import { claim, collection, defineCollections, int, reference, signedIn, string } from 'tideline';
const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const inMyTeam = signedIn({ team: { is: member } });
const onMyIssue = signedIn({ issue: { is: { team: { is: member } } } });
const everyAction = (rule) => ({ read: rule, create: rule, update: rule, remove: rule });
let calls = 0;
export default defineCollections({
  teams: collection('Team', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection('Membership', { team: reference('teams', { reverse: 'memberships' }), user: string({ index: true }) }),
  issues: collection(
    'Issue',
    { team: reference('teams'), title: string({ required: ${added === 'required'} }), rank: int(), points: int(), code: string({ index: true }) },
    { indexes: [['team', 'rank'], ['rank'], ${added === 'index' ? "['points']" : ''}], search: ['title'], access: everyAction(inMyTeam) },
  ),
  comments: collection(
    'Comment',
    { issue: reference('issues', { reverse: 'comments', onRemove: 'removeDependents' }), body: string() },
    { access: everyAction(onMyIssue) },
  ),
}, {
  api: { generic: true, nonNull: ${added === 'required'} },
  typeDefs: 'extend type Mutation { noteCount(where: IssueFilter!): Team }',
  resolvers: {
    Mutation: {
      noteCount(_, { where }, { count, update }) {
        let name = 'unknown';
        try {
          name = String(count('issues', { where }));
        } catch {}
        return update('teams', 't0', { set: { name } });
      },
    },
  },
  extend(builder, { reader, transaction }) {
    builder.queryField('withCode', (t) => t.int({
      args: { code: t.arg.string({ required: true }) },
      resolve: (_, { code }, context) => reader(context).count('issues', { where: { code: { eq: code } } }),
    }));
    builder.mutationField('countCall', (t) => t.int({
      resolve(_, __, context) {
        const { name } = transaction(context, ({ count, update }) =>
          update('teams', 't0', { set: { name: String(count('issues', { where: { points: { eq: 7 } } })) } }));
        calls += Number(name);
        return calls;
      },
    }));
  },
});`;

/** Writes the definitions into the folder, which also takes the data. */
export async function settingsIn(folder: string, added: Addition = 'nothing'): Promise<Environment> {
  const COLLECTIONS = join(folder, `collections-${added}.js`);
  await writeFile(COLLECTIONS, definitions(added));
  return { COLLECTIONS, DATA_DIR: join(folder, 'data'), JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
}

export async function insert(server: EmbeddedServer, collection: string, count: number, at: (n: number) => object) {
  const query = 'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { __typename } }';
  for (let from = 0; from < count; from += size) {
    const d = Array.from({ length: Math.min(size, count - from) }, (_, n) => at(from + n));
    const { errors } = await server.ask(query, { c: collection, d }, admin);
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
  }
}

/** User `uN` is in team `tN`, which has the issues `iN`, `i(N + teams)` and so on. Issue `iN` has comment `cN`. */
export async function fill(server: EmbeddedServer): Promise<void> {
  await insert(server, 'teams', teams, (n) => ({ _id: `t${n}` }));
  await insert(server, 'memberships', size, (n) => ({ _id: `m${n}`, team: `t${n % teams}`, user: `u${n}` }));
  await insert(server, 'issues', size, (n) => ({
    _id: `i${n}`,
    team: `t${n % teams}`,
    title: `issue word${n}x`,
    rank: n,
    points: n,
    code: `code${n}`,
  }));
  await insert(server, 'comments', size, (n) => ({ _id: `c${n}`, issue: `i${n}` }));
}

/** Counts the records that all readers of the process fetch or test, and the waits for indexes. */
export function watchReads() {
  const hurry = vi.spyOn(IndexBuilder.prototype, 'hurry');
  const asked = vi.spyOn(PrefixIndexes.prototype, 'isBuilding');
  const builders = vi.spyOn(IndexBuilder.prototype, 'isBuilding');
  const { observedSelection } = observers;
  const fetched = vi.spyOn(observers, 'readObserver');
  let tested = 0;
  const read = () => {
    tested += 1;
  };
  const observer = { isExplained: false, read, query() {} };
  const scans = vi
    .spyOn(observers, 'observedSelection')
    .mockImplementation((...given) => observers.observed(observer, () => observedSelection(...given)));
  return {
    get records() {
      return fetched.mock.calls.length + tested;
    },
    /** How often somebody has begun to wait for an index. */
    get waits() {
      return hurry.mock.calls.length;
    },
    /** The collections whose indexes somebody has waited for. */
    get awaited() {
      return [...new Set(hurry.mock.calls.map(([{ collection }]) => collection))].sort();
    },
    /** Those of the server that has planned the last query. */
    get indexes(): PrefixIndexes {
      const indexes = asked.mock.contexts.at(-1);
      if (indexes instanceof PrefixIndexes) return indexes;
      throw new Error('no query was planned');
    },
    /** Ends all deferrals of that server, without the wait for its next tick. */
    async finishIndexes(): Promise<void> {
      const { indexes } = this;
      const builder = builders.mock.contexts.at(-1);
      for (const collection of large) indexes.resume(collection);
      if (builder instanceof IndexBuilder) await builder.build();
      await eventually('the indexes are whole', () => !indexes.isBuilding());
    },
    reset() {
      tested = 0;
      for (const spy of [hurry, fetched]) spy.mockClear();
    },
    [Symbol.dispose]() {
      for (const spy of [hurry, asked, builders, fetched, scans]) spy.mockRestore();
    },
  };
}

/** Keeps the build of indexes from getting beyond its first step, until it is released. All other work goes on. */
export class HeldBuilds extends Turns implements Disposable {
  readonly #released = new AbortController();
  readonly #steps = vi.spyOn(PrefixIndexes.prototype, 'build');

  constructor() {
    super({ elapsed: () => performance.now(), next: setImmediate, milliseconds: 5 });
  }

  /** A build pauses right after each of its steps. */
  override async pause(line: Line): Promise<void> {
    const { signal } = this.#released;
    const isOfBuild = this.#steps.mock.calls.length > 0;
    this.#steps.mockClear();
    if (isOfBuild && !signal.aborted) await once(signal, 'abort');
    await super.pause(line);
  }

  release(): void {
    this.#released.abort();
  }

  [Symbol.dispose](): void {
    this.release();
    this.#steps.mockRestore();
  }
}
