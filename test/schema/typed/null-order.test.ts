import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, int, string } from '../../../definitions/language.ts';
import { idsAt, openApi } from '../api.ts';

const fields = { title: string(), rank: int() };
const orderBy = 'orderBy: [{ rank: ASC }, { title: ASC }]';
/** The cursor of b, which has no rank, in the format of the releases. */
const released = 'WyJtdjFSUmF2RCIsImIiLFtudWxsLFsiQiJdXV0';

describe.each([
  ['without an index', collection('Task', fields)],
  ['with an index', collection('Task', fields, { indexes: [['rank', 'title']] })],
])('cleared and never-set fields, %s,', (_, tasks) => {
  async function openTasks() {
    const api = await openApi(checkDefinitions({ tasks }));
    await api.run(`mutation { upsertTasks(documents: [
      { _id: "a", title: "A", rank: null }, { _id: "b", title: "B" }, { _id: "c", title: "C", rank: null },
      { _id: "d", title: "D", rank: 1 }, { _id: "e", title: "E" }
    ]) { __typename } }`);
    return api;
  }

  it('sort together, also on both sides of a released cursor', async () => {
    await using api = await openTasks();
    const ids = async (args: string) => idsAt(await api.run(`{ tasks(${args}) { nodes { _id } } }`), 'tasks.nodes');

    expect(await ids(orderBy)).toBe('abced');
    expect(await ids('orderBy: [{ rank: DESC }, { title: DESC }]')).toBe('decba');
    expect(await ids(`${orderBy}, first: 2, after: "${released}"`)).toBe('ce');
    expect(await ids(`${orderBy}, last: 2, before: "${released}"`)).toBe('a');
  });

  it('sort together in a typed live query, and apart in a generic one beside it', async () => {
    await using api = await openTasks();
    await using typed = await api.subscribe(`subscription { tasks(${orderBy}, first: 4) { nodes { _id } } }`);
    await using generic = await api.subscribe(`subscription {
      tasks: documents(collection: "tasks", orderBy: [{ path: "rank" }, { path: "title" }], first: 4) { nodes { _id } }
    }`);
    expect(idsAt(await typed.next(), 'tasks.nodes')).toBe('abce');
    expect(idsAt(await generic.next(), 'tasks.nodes')).toBe('beac');

    await api.run('mutation { updateTask(id: "d", set: { rank: null }) { __typename } }');

    expect(idsAt(await typed.next(), 'tasks.nodes')).toBe('abcd');
  });
});

it.each([false, true])('a counter that has never counted sorts as the 0 that it shows (index: %s)', async (index) => {
  await using api = await openApi(checkDefinitions({ tasks: collection('Task', { votes: counter({ index }) }) }));
  const votes = Object.entries({ b: -1, c: 0, e: 1 });
  await api.run(`mutation { upsertTasks(documents: [${[...'abcde'].map((id) => `{ _id: "${id}" }`)}]) { __typename }
    ${votes.map(([id, by]) => `${id}: updateTask(id: "${id}", increment: { votes: ${by} }) { __typename }`)} }`);
  const ids = async (way: string) =>
    idsAt(await api.run(`{ tasks(orderBy: { votes: ${way} }) { nodes { _id } } }`), 'tasks.nodes');

  expect([await ids('ASC'), await ids('DESC')]).toEqual(['bacde', 'eacdb']);
});
