import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { boolean, collection, float, int, reference, string } from '../../../definitions/language.ts';
import { scaled } from '../../seed.ts';
import { type Api, openApi, type Subscription, textAt } from '../api.ts';

const definitions = checkDefinitions({
  notes: collection('Note', { n: int(), cost: float(), project: reference('projects', { reverse: 'notes' }) }),
  projects: collection('Project', { isOpen: boolean(), lead: reference('people') }),
  people: collection('Person', { name: string() }),
});

let api: Api;
beforeEach(async () => {
  api = await openApi(definitions);
});
afterEach(() => api[Symbol.asyncDispose]());

const write = (fields: string) => api.run(`mutation { ${fields} }`);
const note = (id: string, fields: string) => `n${id}: upsertNote(note: { _id: "${id}", ${fields} }) { note { _id } }`;
const project = (id: string, fields: string) =>
  `p${id}: upsertProject(project: { _id: "${id}", ${fields} }) { project { _id } }`;

const inOpenProjects = '{ project: { is: { isOpen: { eq: true } } } }';

describe('a live query that follows references', () => {
  it('gets one event for a transaction that changes documents on both sides', async () => {
    await write(`${project('p', 'isOpen: true')} ${project('q', 'isOpen: false')} ${note('a', 'project: "p"')}
      ${note('b', 'project: "q"')}`);
    await using watched = await api.subscribe(
      `subscription { notes(where: ${inOpenProjects}) { initial nodes { _id } inserted { node { _id } } removed { _id reason } } }`,
    );
    expect(await watched.next()).toMatchObject({ notes: { initial: true, nodes: [{ _id: 'a' }] } });
    await write(`${project('p', 'isOpen: false')} ${project('q', 'isOpen: true')} ${note('c', 'project: "q"')}`);
    expect(await watched.next()).toEqual({
      notes: {
        initial: false,
        nodes: [{ _id: 'b' }, { _id: 'c' }],
        inserted: [{ node: { _id: 'b' } }, { node: { _id: 'c' } }],
        removed: [{ _id: 'a', reason: 'LEFT_RESULT' }],
      },
    });
    await write(note('c', 'n: 5'));
    expect(await watched.next()).toMatchObject({ notes: { inserted: [], removed: [] } });
  });

  it('counts live, too', async () => {
    await write(`${project('p', 'isOpen: false')} ${note('a', 'project: "p"')}`);
    await using watched = await api.subscribe(
      `subscription { notesAggregate(where: ${inOpenProjects}) { groups { count } } }`,
    );
    expect(await watched.next()).toEqual({ notesAggregate: { groups: [] } });
    await write(project('p', 'isOpen: true'));
    expect(await watched.next()).toEqual({ notesAggregate: { groups: [{ count: 1 }] } });
  });

  it('notices a change that goes back to an earlier result', async () => {
    await write(`${project('1', 'isOpen: true')} ${project('2', 'isOpen: true')} ${project('3', 'isOpen: false')}
      ${note('1', 'project: "2"')}`);
    await using watched = await api.subscribe(
      `subscription { notes(where: { not: ${inOpenProjects} }) { nodes { _id project { isOpen } } } }`,
    );
    const ids = async () => JSON.stringify(await watched.next()).match(/(?<="_id":")\d/g);
    expect(await ids()).toBeNull();
    await write(note('3', 'project: "3"'));
    expect(await ids()).toEqual(['3']);
    // The live query also shows project 3, and is told first of that one.
    await write(`${project('3', 'isOpen: false')} ${project('2', 'isOpen: false')}`);
    expect(await ids()).toEqual(['1', '3']);
    await write(note('1', 'project: "1"'));
    expect(await ids()).toEqual(['3']);
  });

  it('L64: updates a document when one changes that it shows, and only then', async () => {
    await write(`${project('p', 'isOpen: true')} ${project('q', 'isOpen: true')} ${note('a', 'project: "p"')}
      ${note('b', 'project: "q"')}`);
    const events = 'initial inserted { index } updated { index node { _id n project { isOpen } } } removed { _id }';
    await using watched = await api.subscribe(`subscription { notes { ${events} } }`);
    await using one = await api.subscribe('subscription { note(id: "b") { note { project { isOpen } } } }');
    expect(await watched.next()).toMatchObject({ notes: { initial: true } });
    expect(await one.next()).toEqual({ note: { note: { project: { isOpen: true } } } });
    await write(project('r', 'isOpen: false'));
    await write(project('q', 'isOpen: false'));
    const updated = (...nodes: readonly object[]) => ({
      notes: { initial: false, inserted: [], updated: nodes, removed: [] },
    });
    expect(await watched.next()).toEqual(
      updated({ index: 1, node: { _id: 'b', n: null, project: { isOpen: false } } }),
    );
    expect(await one.next()).toEqual({ note: { note: { project: { isOpen: false } } } });
    await write(`${note('a', 'n: 5')} r: removeProject(id: "q") { ids }`);
    expect(await watched.next()).toEqual(
      updated(
        { index: 0, node: { _id: 'a', n: 5, project: { isOpen: true } } },
        { index: 1, node: { _id: 'b', n: null, project: null } },
      ),
    );
  });

  it('L36: resumes with only what changed on both sides meanwhile', async () => {
    await write(`${project('p', 'isOpen: true')} ${project('q', 'isOpen: false')} ${project('r', 'isOpen: true')}
      ${note('a', 'project: "p"')} ${note('b', 'project: "q"')} ${note('c', 'project: "r"')} ${note('d', 'project: "r"')}`);
    const firstEvent = async (after?: string) => {
      await using watched = await api.subscribe(
        `subscription ($after: CausalToken) { notes(where: ${inOpenProjects}, after: $after) {
          token initial inserted { index node { _id } } updated { node { _id } } removed { _id reason } } }`,
        { after },
      );
      return await watched.next();
    };
    const left = await firstEvent();
    await write(`${project('p', 'isOpen: false')} ${note('c', 'n: 1')}`);
    await write(project('q', 'isOpen: true'));

    const resumed = await firstEvent(textAt(left, 'notes.token'));

    expect(resumed).toMatchObject({
      notes: {
        initial: false,
        inserted: [{ index: 0, node: { _id: 'b' } }],
        updated: [{ node: { _id: 'c' } }],
        removed: [{ _id: 'a', reason: 'LEFT_RESULT' }],
      },
    });
    expect(await firstEvent(textAt(resumed, 'notes.token'))).toMatchObject({
      notes: { initial: false, inserted: [], updated: [], removed: [] },
    });
  });

  const ids = fc.constantFrom('1', '2', '3');
  /** Sums of these depend on the order of additions, unless they are exact. */
  const costs = fc.constantFrom(0.1, 0.2, 1e16, -1e16, 1e300, -1e300);
  const writes = fc.oneof(
    fc.tuple(ids, ids).map(([id, to]) => note(id, `project: "${to}"`)),
    fc.tuple(ids, fc.nat(5), costs).map(([id, n, cost]) => note(id, `n: ${n}, cost: ${cost}`)),
    fc.tuple(ids, fc.boolean()).map(([id, isOpen]) => project(id, `isOpen: ${isOpen}`)),
    fc.tuple(ids, ids).map(([id, to]) => project(id, `lead: "${to}"`)),
    fc
      .tuple(ids, fc.constantFrom('A', 'B'))
      .map(([id, name]) => `a${id}: upsertPerson(person: { _id: "${id}", name: "${name}" }) { person { _id } }`),
    ids.map((id) => `r${id}: removeProject(id: "${id}") { ids }`),
  );
  /** Transactions whose fields do not have the same names. */
  const transactions = fc.uniqueArray(writes, { minLength: 1, maxLength: 4, selector: (text) => text.slice(1, 2) });

  const notes = 'nodes { _id n project { isOpen } }';
  const groups = 'groups { key { project } count n { sum avg min max } cost { sum avg } }';

  it.each([
    ['notes', `where: ${inOpenProjects}`, notes],
    ['notes', `where: { not: ${inOpenProjects} }`, notes],
    ['notes', 'where: { project: { is: { lead: { is: { name: { eq: "A" } } } } } }', notes],
    ['projects', 'where: { notes: { some: {} } }', 'nodes { _id isOpen }'],
    ['projects', 'where: { notes: { none: { project: { is: { isOpen: { eq: true } } } } } }', 'nodes { _id isOpen }'],
    ['notesAggregate', `where: ${inOpenProjects}, groupBy: [project]`, groups],
  ])(
    'has the result of a fresh query after each transaction, also resumed: %s(%s)',
    async (field, args, shown) => {
      const fresh = async () => textOf(await api.run(`{ ${field}(${args}) { ${shown} } }`));
      const watch = (after?: string) =>
        api.subscribe(`subscription ($after: CausalToken) { ${field}(${args}, after: $after) { token ${shown} } }`, {
          after,
        });
      let watched: Subscription = await watch();
      let event = await watched.next();
      await fc.assert(
        fc.property(transactions, fc.nat(4), async (transaction, resumes) => {
          if (resumes === 0) await watched[Symbol.asyncDispose]();
          await write(transaction.join(' '));
          if (resumes === 0) {
            watched = await watch(textAt(event, `${field}.token`));
            event = await watched.next();
          }
          const expected = await fresh();
          // An event also comes if a document in the result changed.
          while (textOf(event) !== expected) event = await watched.next();
        }),
        { numRuns: scaled(60) },
      );
      await watched[Symbol.asyncDispose]();
    },
    60_000,
  );
});

/** Events have a token besides what queries show. */
const textOf = (data: unknown): string =>
  JSON.stringify(data, (key, value: unknown) => (key === 'token' ? undefined : value));
