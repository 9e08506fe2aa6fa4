/** Erasures at a hub, and what its spokes do. */
import { expect, it, vi } from 'vitest';
import {
  documentsInRecord,
  recordedRequest,
  requestRecordsCollection,
} from '../../../replica/sites/requests/request-records.ts';
import { Asker } from '../../../server/deciders/asker.ts';
import { openHub } from '../../servers/sites.ts';
import { tracesOf } from '../../servers/traces.ts';
import { admin, environment, eraseAda, idsAt, put, reaches, run, stored, system } from './site.ts';

const ada = { _id: 'ada', store: '7', name: 'Lovelace', email: 'countess@example.org' };

it('X9: reaches a spoke that the user has left, with its own collections and its backlog', async () => {
  await using hub = await openHub({ environment, system });
  await using spoke = await hub.openSpoke('store-7', { system });
  await put(spoke, {
    users: [ada, { _id: 'bob', store: '7' }],
    notes: [
      { about: 'ada', text: 'Ockham' },
      { _id: 'n', about: 'bob' },
    ],
  });
  await expect.poll(() => idsAt(hub, 'users')).toEqual(['ada', 'bob']);
  await put(hub, {
    users: [{ _id: 'ada', store: 'Horsley' }],
    notes: [
      { _id: 'n', about: 'ada' },
      { _id: 'Newstead', about: 'ada' },
    ],
  });
  await expect.poll(() => idsAt(spoke, 'users')).toEqual(['bob']);
  expect((await spoke.ask(eraseAda, {}, admin)).errors).toMatchObject([
    { message: expect.stringContaining('erase at the hub') },
  ]);

  await run(hub, eraseAda);
  await reaches(hub, 'DONE');

  expect(idsAt(spoke, 'notes')).toEqual(['n']);
  expect(await tracesOf(['Newstead'], { folders: [spoke.dataFolder] })).toEqual([]);
  const folders = [hub.dataFolder, spoke.dataFolder];
  expect(await tracesOf(['Lovelace', 'countess', 'Ockham', 'Horsley'], { folders })).toEqual([]);
});

it('S60: takes the values out of the record of a request, which still keeps it from running twice', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada] });
  const move = 'mutation { updateUser(id: "ada", set: { store: "Horsley" }) { __typename } }';
  expect((await hub.ask(move, {}, { ...admin, 'idempotency-key': 'move' })).errors).toEqual([]);
  const [key = ''] = idsAt(hub, requestRecordsCollection);
  const read = () => {
    using view = hub.tideline.replica.read();
    const state = view.get(requestRecordsCollection, key)?.state;
    return { documents: state && documentsInRecord(state), counted: recordedRequest({ state: () => state }, key) };
  };
  const before = read();

  await run(hub, eraseAda);
  await reaches(hub, 'DONE');

  expect(before).toMatchObject({ documents: [{ id: 'ada' }, { id: 'ada' }], counted: { key } });
  expect(read()).toEqual({ documents: [], counted: before.counted });
});

it('takes a unique value out of a request that the spoke has not removed yet', async () => {
  const { errandFor } = Asker.prototype;
  using _ = vi.spyOn(Asker.prototype, 'errandFor').mockImplementation(function (this: Asker, wanted) {
    return { ...errandFor.call(this, wanted), end() {} };
  });
  await using hub = await openHub({ environment, system });
  await using spoke = await hub.openSpoke('store-7', { system });
  await put(spoke, { users: [ada, { _id: 'bob', store: '7', email: 'bob@example.org' }] });
  await expect.poll(() => idsAt(hub, 'users')).toEqual(['ada', 'bob']);

  await run(hub, eraseAda);
  await reaches(hub, 'DONE');

  expect(await tracesOf(['Lovelace', 'countess'], { folders: [hub.dataFolder, spoke.dataFolder] })).toEqual([]);
  expect(Object.values(stored(hub, '__keyRequests'))).toMatchObject([{ holders: ['bob'] }]);
});

it('keeps no unique value of a request that reaches the hub after the erasure', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada] });
  await using spoke = await hub.openSpoke('store-7', { system });
  const { errandFor } = Asker.prototype;
  using _ = vi.spyOn(Asker.prototype, 'errandFor').mockImplementation(function (this: Asker, wanted) {
    spoke.link.cut();
    return errandFor.call(this, wanted);
  });
  const { errors } = await spoke.ask(
    'mutation { upsertUser(user: { _id: "ada", email: "enchantress@example.org" }) { __typename } }',
    {},
    admin,
  );
  expect(errors).toMatchObject([{ message: expect.stringContaining('has not answered') }]);
  const folders = [hub.dataFolder, spoke.dataFolder];
  expect(await tracesOf(['enchantress'], { folders })).not.toEqual([]);
  await run(hub, eraseAda);
  await reaches(hub, 'WAITING');

  spoke.link.heal();
  await reaches(hub, 'DONE');

  expect(await tracesOf(['countess', 'enchantress'], { folders })).toEqual([]);
});

it('names a spoke that is away, drops its late writes, and lets it use the id again', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada, { _id: 'taken', store: '8' }] });
  await using spoke = await hub.openSpoke('store-7', { system });
  spoke.link.cut();
  await run(hub, eraseAda);
  expect((await reaches(hub, 'WAITING')).pending).toMatchObject([{ place: 'spoke store-7' }]);
  await put(spoke, {
    users: [{ _id: 'ada', name: 'Augusta' }],
    messages: [{ author: 'ada', text: 'Bernoulli' }, { _id: 'own' }],
  });
  await put(spoke, {
    users: [{ _id: 'taken', store: '7', name: 'Somerville' }],
    messages: [{ author: 'ada', text: 'Jacquard' }],
  });

  spoke.link.heal();
  await reaches(hub, 'DONE');

  expect([hub, spoke].map((at) => [stored(at, 'users').ada, idsAt(at, 'messages')])).toEqual(
    Array(2).fill([undefined, ['own']]),
  );
  expect(JSON.stringify(stored(hub, '__refusedWrites'))).toContain('Somerville');
  const folders = [hub.dataFolder, spoke.dataFolder];
  expect(await tracesOf(['Lovelace', 'Augusta', 'Bernoulli', 'Jacquard'], { folders })).toEqual([]);
  await put(spoke, { users: [{ _id: 'ada', store: '7' }], messages: [{ _id: 'new', author: 'ada' }] });
  await expect.poll(() => [stored(hub, 'users').ada, idsAt(hub, 'messages')]).toEqual([{ store: '7' }, ['new', 'own']]);
});
