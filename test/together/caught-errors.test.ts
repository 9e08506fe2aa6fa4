/** Own code that catches the error of a write. */
import { expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { defineCollections } from '../../definitions/language.ts';
import { operator, person } from '../access/rights.ts';
import { openApi } from '../schema/api.ts';
import { collections, found } from './site.ts';

function succeeds(write: () => unknown): boolean {
  try {
    write();
    return true;
  } catch {
    return false;
  }
}

const definitions = checkDefinitions(
  defineCollections(collections, {
    extend(builder, { transaction }) {
      builder.mutationFields((t) => ({
        tryEach: t.booleanList({
          resolve(_, __, context) {
            let outcomes: readonly boolean[] = [];
            transaction(context, ({ update, upsert }) => {
              outcomes = [
                () => upsert('tasks', { _id: 'first', team: 'red', title: 'kept', code: 'a' }),
                () => upsert('tasks', { _id: 'foreign', team: 'blue', title: 'refused' }),
                () => upsert('tasks', { _id: 'untitled', team: 'red', code: 'b' }),
                () => update('tasks', 'first', { set: { team: 'blue', code: 'c' }, add: { labels: ['moved'] } }),
                () => upsert('tasks', { _id: 'second', team: 'red', title: 'kept', code: 'b' }),
              ].map(succeeds);
              return [];
            });
            return outcomes;
          },
        }),
        tryBoth: t.boolean({
          resolve: (_, __, context) =>
            succeeds(() =>
              transaction(context, ({ remove, upsert }) => {
                remove('teams', 'red');
                return upsert('tasks', { team: 'blue', title: 'refused' });
              }),
            ),
        }),
      }));
    },
  }),
);

const tasks = '{ tasks(orderBy: { number: ASC }) { totalCount nodes { _id teamId number code labels } } }';

async function openTeams() {
  const api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await api.as(person('ann')).run(`mutation { ${found('red')} }`);
  await api.as(person('eve')).run(`mutation { ${found('blue')} }`);
  return api;
}

it('a write that fails leaves nothing, and uses no number and no unique value', async () => {
  await using api = await openTeams();

  const outcomes = await api.as(person('ann')).run('mutation { tryEach }');

  expect(outcomes).toEqual({ tryEach: [true, false, false, false, true] });
  const nodes = [
    { _id: 'first', teamId: 'red', number: 1, code: 'a', labels: [] },
    { _id: 'second', teamId: 'red', number: 2, code: 'b', labels: [] },
  ];
  expect(await api.as(operator).run(tasks)).toEqual({ tasks: { totalCount: 2, nodes } });
});

it('a transaction whose function throws leaves nothing, and the mutation goes on', async () => {
  await using api = await openTeams();
  const ann = api.as(person('ann'));

  const later = 'upsertTask(task: { _id: "later", team: "red", title: "kept" }) { __typename }';
  expect(await ann.run(`mutation { tryBoth ${later} }`)).toMatchObject({ tryBoth: false });

  const nodes = [{ _id: 'later', teamId: 'red', number: 1, code: null, labels: [] }];
  expect(await api.as(operator).run(tasks)).toEqual({ tasks: { totalCount: 1, nodes } });
});
