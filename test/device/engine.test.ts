/** What the engine decides without a server to compare with. */
import { createContext, runInContext } from 'node:vm';
import { build } from 'esbuild';
import { describe, expect, it, vi } from 'vitest';
import { Engine, type OptimisticFunctions } from '../../clients/device/engine.ts';
import type { LoadedScope, QueuedOperation, RowUpdate } from '../../clients/device/engine-types.ts';
import { engineExtension } from '../../clients/device/extension.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import { textAt } from '../schema/api.ts';
import { scaled, seed } from '../seed.ts';
import { Random } from '../simulation/random.ts';
import { manifestFor, operation, outcomeOf, resultOf } from './device.ts';
import { jobs } from './jobs.ts';

const { manifest } = manifestFor(jobs, ['annotate']);
const ofRed = { team: { eq: 'red' } };
const red = { collection: 'jobs', where: ofRed };
const job = (_id: string, fields: SyncRow['value'] = {}): RowUpdate => [
  'jobs',
  _id,
  { value: { _id, title: _id, team: 'red', ...fields } },
];

function engineWith(scopes: readonly LoadedScope[] = [red], optimistic: OptimisticFunctions = {}): Engine {
  const engine = new Engine(manifest, optimistic).extend(engineExtension);
  engine.update({ scopes, rows: [job('a'), job('b')] });
  return engine;
}

const dataOf = (engine: Engine, text: string) => resultOf(engine.query(operation(text))).data;

describe('a read', () => {
  it.each([
    ['{ job(id: "a") { title code hint auditId } }', 'answered'],
    ['{ jobs(where: { code: { eq: "x" } }) { totalCount } }', 'answered BAD_USER_INPUT'],
    ['{ job(id: "a") { titel } }', 'uncovered GRAPHQL_VALIDATION_FAILED'],
    ['query($id: ID!) { job(id: $id) { title } }', 'uncovered BAD_USER_INPUT'],
    ...[
      '{ job(id: "z") { title } }',
      '{ job(id: "a") { shout } }',
      '{ job(id: "a") { photo { ...P } } } fragment P on Attachment { url }',
      '{ job(id: "a") { notes { totalCount } } }',
      '{ jobs(where: { team: { eq: "red" }, audit: { is: {} } }) { totalCount } }',
      '{ viewer { roles } }',
      '{ __schema { types { name } } }',
      'query($where: Filter) { documents(collection: "jobs", where: $where) { totalCount } }',
      'subscription { job(id: "a") { token } }',
      'subscription { job(id: "a", after: "x") { initial } }',
      'subscription { jobs(where: { team: { eq: "red" } }) { removed { reason } } }',
    ].map((text) => [text, 'uncovered NOT_SYNCED']),
  ])('%s is %s', (text, outcome) => {
    expect(outcomeOf(engineWith().query(operation(text)))).toBe(outcome);
  });

  it('names the scope that it lacks', () => {
    const { errors } = resultOf(
      engineWith().query(operation('{ jobs(where: { team: { eq: "blue" } }) { totalCount } }')),
    );

    expect(errors?.[0]?.message).toContain(`{ collection: 'jobs', where: { team: { eq: "blue" } } }`);
  });

  it('V11: is covered behind a reference by the confirmed target, and not by a queued change of it', () => {
    const engine = engineWith([{ collection: 'jobs' }, { collection: 'notes', where: { job: { is: ofRed } } }]);
    const operations = [operation('mutation { updateJob(id: "b", set: { team: "red" }) { __typename } }')];
    const outcomes: string[] = [];

    engine.watch(operation('{ job(id: "b") { notes { totalCount } } }'), ({ kind }) => outcomes.push(kind));
    engine.update({ rows: [job('b', { team: 'blue' })], operations });
    engine.update({ rows: [job('b')] });

    expect(outcomes).toEqual(['answered', 'uncovered', 'answered']);
  });

  it('shows a conflict until the device writes its field', () => {
    const engine = engineWith();
    const shown = { type: 'REGISTER', value: 'x', replica: 'r', writtenAt: 0 } as const;
    const conflicts = ['title', 'rank'].map((path) => ({ field: path, path, shown, retained: [shown] }));
    const operations = [operation('mutation { updateJob(id: "a", set: { rank: 1 }) { __typename } }')];

    engine.update({ rows: [['jobs', 'a', { value: { _id: 'a' }, conflicts }]], operations });

    expect(dataOf(engine, '{ job(id: "a") { conflicts { field retained { value writtenAt } } } }')).toEqual({
      job: { conflicts: [{ field: 'title', retained: [{ value: 'x', writtenAt: '1970-01-01T00:00:00.000Z' }] }] },
    });
  });
});

describe('a trial', () => {
  it.each([
    ['upsertJob(job: { _id: "z", title: "New", team: "red" }) { job { title } }', 'answered'],
    ['upsertJob(job: { _id: "z", title: "New" }) { job { title } }', 'uncovered'],
    ['upsertJob(job: { _id: "z", rank: 1 }) { job { title } }', 'uncovered NOT_SYNCED'],
    ['upsertJob(job: { rank: 1 }) { job { title } }', 'answered BAD_USER_INPUT'],
    ['upsertNote(note: { _id: "z" }) { note { _id } }', 'uncovered'],
    ['upsertNote(note: { job: "z" }) { note { _id } }', 'answered'],
    ['removeJob(id: "a") { ids } upsertNote(note: { job: "a" }) { note { _id } }', 'answered DOCUMENT_NOT_FOUND'],
    ['removeJob(id: "a") { ids } upsertJob(job: { _id: "a" }) { job { _id } }', 'answered TRANSACTION_CONFLICT'],
    ['removeJob(id: "z") { ids }', 'uncovered NOT_SYNCED'],
    ['removeJobs(where: {}, all: true) { ids }', 'uncovered NOT_SYNCED'],
    ['updateJob(id: "a", set: { photo: "x" }) { job { _id } }', 'uncovered NOT_SYNCED'],
    ['updateJob(id: "a", set: { rank: 1 }) { job { shout } }', 'uncovered'],
    ['removeJob(id: "a") { ids } signIn', 'direct NOT_SYNCED'],
    ['annotate(job: "a") { _id }', 'direct NOT_SYNCED'],
    ['removeJob { ids }', 'direct GRAPHQL_VALIDATION_FAILED'],
  ])('of %s is %s', (fields, outcome) => {
    expect(outcomeOf(engineWith().attempt(operation(`mutation { ${fields} }`)))).toBe(outcome);
  });

  it('gives a new document provisional values, no number, and no children', () => {
    const text =
      'mutation { upsertJob(job: { title: "New" }) { job { author createdAt number notes { totalCount } } } }';

    expect(engineWith().attempt(operation(text)).result.data).toEqual({
      upsertJob: {
        job: { author: 'ann', createdAt: '2030-01-01T00:00:00.000Z', number: null, notes: { totalCount: 0 } },
      },
    });
  });
});

describe('an optimistic function', () => {
  it.each<[string, OptimisticFunctions[string], number, string]>([
    ['returns nothing', () => {}, 1, 'answered'],
    ['returns a document of another type', (_, { get }) => [get('jobs', 'a')], 1, 'uncovered'],
    ['reads an uncovered row', (_, { get }) => get('jobs', 'z'), 0, 'uncovered'],
    ['writes to a closed collection', (_, { upsert }) => upsert('classifiedKeys', {}), 0, 'uncovered'],
  ])('that %s gives null offline', (_, rest, hours, kind) => {
    const engine = engineWith([red], {
      annotate(args, helpers) {
        helpers.update('jobs', 'a', { increment: { hours: 1 } });
        return rest?.(args, helpers);
      },
    });
    const mutation = operation('mutation { annotate(job: "a") { _id } }');

    const trial = engine.attempt(mutation);
    engine.update({ operations: [mutation] });

    expect([trial.kind, trial.result]).toEqual([kind, { data: { annotate: null } }]);
    expect(trial.holes?.map(({ path }) => path)).toEqual(kind === 'answered' ? undefined : [['annotate']]);
    expect(trial.effects?.annotate?.rows.length ?? 0).toBe(hours);
    expect(dataOf(engine, '{ job(id: "a") { hours } }')).toEqual({ job: { hours } });
  });

  it('fails the mutation with its own error', () => {
    const annotate = () => {
      throw Object.assign(new Error('too late'), { extensions: { code: 'LATE' } });
    };

    const { result } = engineWith([red], { annotate }).attempt(operation('mutation { annotate(job: "a") { _id } }'));

    expect(result).toMatchObject({ data: null, errors: [{ message: 'too late', extensions: { code: 'LATE' } }] });
  });
});

describe('a replay', () => {
  it('does not depend on the selection, and leaves nothing of an operation that fails', () => {
    const engine = engineWith();
    const count = (id: string) => `${id}: updateJob(id: "${id}", increment: { hours: 1 }) { job { shout } }`;

    engine.update({
      operations: [operation(`mutation { ${count('a')} }`), operation(`mutation { ${count('a')} ${count('z')} }`)],
    });

    expect(dataOf(engine, '{ job(id: "a") { hours } }')).toEqual({ job: { hours: 1 } });
  });

  it('runs only the operations that are new, or read something else now', () => {
    const annotate = vi.fn<NonNullable<OptimisticFunctions[string]>>((args, { update }) =>
      update('jobs', String(args.job), { increment: { hours: 1 } }),
    );
    const engine = engineWith([red], { annotate });
    const operations = [...'aaab'].map((id) => operation(`mutation { annotate(job: "${id}") { _id } }`));

    engine.update({ operations: operations.slice(0, 3) });
    engine.update({ operations });
    engine.update({ scopes: [red], rows: [job('a', { hours: 1 })], operations: operations.slice(1) });
    engine.update({ rows: [job('b', { hours: 5 })] });

    expect(annotate.mock.calls.map(([args]) => args.job).join('')).toBe('aaabb');
    expect(dataOf(engine, '{ a: job(id: "a") { hours } b: job(id: "b") { hours } }')).toEqual({
      a: { hours: 3 },
      b: { hours: 6 },
    });
  });
});

it('shows what a restarted engine does, however operations join, leave and change places', () => {
  const [engine, random, ids] = [new Engine(manifest).extend(engineExtension), new Random(seed), [...'abcdefgh']];
  const [scopes, rows] = [[{ collection: 'jobs' }], new Map<string, RowUpdate>()];
  const query = operation('{ jobs(where: { rank: { in: [0, 1] } }) { nodes { _id rank hours } } }');
  let operations: QueuedOperation[] = [];
  let shown: unknown;
  engine.watch(query, (answer) => {
    shown = answer;
  });

  for (let round = 0; round < scaled(200); round++) {
    const [id, rank] = [random.pick(ids), random.below(3)];
    const field = random.pick([
      `upsertJob(job: { _id: "${id}", title: "${id}", rank: ${rank} })`,
      `updateJob(id: "${id}", increment: { hours: 1 })`,
      `updateJobs(where: { rank: { eq: ${rank} } }, increment: { hours: 1 })`,
      `removeJob(id: "${id}")`,
    ]);
    operations = operations.filter((_, place) => random.chance(place === 0 ? 0.6 : 0.95));
    if (random.chance(0.7)) operations.push(operation(`mutation { ${field} { __typename } }`));
    if (random.chance(0.05)) operations.reverse();
    const changed = ids
      .filter(() => random.chance(0.08))
      .map((one): RowUpdate => (random.chance(0.8) ? job(one, { rank }) : ['jobs', one, undefined]));
    for (const row of changed) rows.set(row[1], row);
    engine.update({ scopes, rows: changed, operations });

    const restarted = new Engine(manifest).extend(engineExtension);
    restarted.update({ scopes, rows: rows.values(), operations });
    expect(shown).toEqual(restarted.query(query));
  }
});

describe('a watch', () => {
  it('may stop and start others from its listener', () => {
    const [engine, query, calls] = [engineWith(), operation('{ job(id: "a") { title } }'), [] as string[]];
    engine.watch(query, () => {
      if (calls.push('first') === 1) return;
      stop();
      engine.watch(query, () => calls.push('third'));
    });
    const stop = engine.watch(query, () => calls.push('second'));

    engine.update({ rows: [job('a', { title: 'New' })] });
    engine.update({ rows: [job('a', { title: 'New', rank: 1 })] });

    expect(calls).toEqual(['first', 'second', 'first', 'third']);
  });

  it('gets two equal edits as two events', () => {
    const [engine, events] = [engineWith([{ collection: 'jobs' }]), [] as unknown[]];
    engine.watch(operation('subscription { jobs { removed { index } } }'), (answer) =>
      events.push(resultOf(answer).data?.jobs),
    );

    for (const id of 'ab') engine.update({ rows: [['jobs', id, undefined]] });

    expect(events).toEqual([{ removed: [] }, { removed: [{ index: 0 }] }, { removed: [{ index: 0 }] }]);
  });

  it('gets the groups that have changed or gone', () => {
    const [engine, events] = [engineWith([{ collection: 'jobs' }]), [] as unknown[]];
    engine.update({ rows: [job('b', { team: 'blue' }), job('c', { team: 'green' })] });
    const text = 'subscription { live: jobsAggregate(groupBy: team) { changed { count } removed { key { team } } } }';
    engine.watch(operation(text), (answer) => events.push(resultOf(answer).data?.live));

    engine.update({ rows: [job('b')] });

    expect(events.slice(1)).toEqual([{ changed: [{ count: 2 }], removed: [{ key: { team: 'blue' } }] }]);
  });

  it('keeps the first page of thousands of rows while its top rows leave', () => {
    const [engine, random] = [new Engine(manifest).extend(engineExtension), new Random(seed)];
    const all = Array.from({ length: 3_000 }, (_, place) => ({ _id: `j${place}`, rank: random.below(1e6) }));
    let shown: unknown;
    engine.update({ scopes: [red], rows: all.map((one) => job(one._id, one)) });
    const text =
      '{ jobs(where: { team: { eq: "red" } }, orderBy: { rank: ASC }, first: 9) { totalCount nodes { rank } } }';
    engine.watch(operation(text), (answer) => {
      shown = resultOf(answer).data?.jobs;
    });

    for (let round = 0; round < scaled(60); round++) {
      const moved = all.filter((_, place) => place < 40 || random.chance(round % 30 ? 0.002 : 0.3));
      for (const one of moved) one.rank += random.below(1e6) - 1e4;
      engine.update({ rows: moved.map((one) => job(one._id, one)) });

      all.sort((a, b) => a.rank - b.rank);
      expect(shown).toEqual({ totalCount: 3_000, nodes: all.slice(0, 9).map(({ rank }) => ({ rank })) });
    }
  });
});

it('gives the same ids and cursors in a bundle for browsers, without the globals of Node', async () => {
  const { outputFiles } = await build({
    entryPoints: ['clients/device/engine.ts'],
    bundle: true,
    platform: 'browser',
    globalName: 'bundle',
    write: false,
  });
  const update = {
    scopes: [{ collection: 'jobs' }],
    rows: [job('ä?>😀', { title: 'A'.repeat(999) })],
    operations: [operation('mutation { upsertJob(job: { title: "Ü" }) { __typename } }')],
  };
  const page = (cut: string) => `jobs(orderBy: { title: ASC } ${cut}) { edges { cursor node { id } } }`;
  const engine = new Engine(manifest).extend(engineExtension);
  engine.update(update);
  const first = (path: string) => textAt(dataOf(engine, `{ ${page('')} }`), `jobs.edges.0.${path}`);
  const query = operation(`{ node(id: "${first('node.id')}") { id } ${page(`after: "${first('cursor')}"`)} }`);

  const script = `${outputFiles[0]?.text}
    const [manifest, update, query] = ${JSON.stringify([manifest, update, query])};
    const engine = new bundle.Engine(manifest);
    engine.update(update);
    JSON.stringify(engine.query(query));`;
  const answer = runInContext(script, createContext({ TextEncoder, TextDecoder, atob, btoa }));

  expect(JSON.parse(answer)).toEqual(engine.query(query));
  expect(outcomeOf(engine.query(query))).toBe('answered');
});
