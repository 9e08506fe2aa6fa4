/** A server that more members ask for than it can serve at once, or hold. */

import { expect, it, vi } from 'vitest';
import { Turns } from '../../../replica/environment/turns.ts';
import { Admissions, waitingBytesOf } from '../../../server/subscriptions/admissions.ts';
import { asAdmin, upsert } from '../../clients/adapters/members.ts';
import { openServer, startServer } from '../../servers/tideline.ts';
import { as, clubSite, connect, foundClub } from '../compression/club.ts';
import { adminSecret, bearer } from '../identity/tokens.ts';

const board = 'subscription { posts { nodes { _id } } }';
const write = (id: string) =>
  `mutation { upsert(collection: "posts", document: { _id: "${id}", club: "chess" }) { __typename } }`;

it('takes writes while subscriptions wait, and tells further clients to come back', async () => {
  const turns = new Turns({ elapsed: () => 0, next: setImmediate, milliseconds: 1 });
  let now = 0;
  await using server = await openServer(clubSite, { turns, elapsed: () => now, waitingBytes: 4 * waitingBytesOf(0) });
  await foundClub(server, 'ann', 'bob', 'cy');
  using ann = await connect(server, 'ann');
  using bob = await connect(server, 'bob');
  const others = await Promise.all(['dan', 'eve', 'flo'].map((user) => connect(server, user)));
  let release = () => {};
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  const isOver = vi.spyOn(turns, 'isOver', 'get').mockReturnValue(true);
  vi.spyOn(turns, 'later').mockImplementation((line) => (line ? new Promise((next) => setImmediate(next)) : held));

  for (const member of [ann, bob]) {
    member.send('waits', board);
    member.send('too many', board);
    expect((await member.next('too many')).errors).toMatchObject([
      { extensions: { code: 'SERVER_BUSY', retry: 'elsewhere' } },
    ]);
  }
  isOver.mockRestore();
  ann.send('write', write('behind her subscription'));
  expect(await (await connect(server, 'cy')).closed).toBe(1013);
  for (const other of others) other.send('waits', board);
  expect(await Promise.race(others.map(({ closed }) => closed))).toBe(1013);
  expect((await server.ask(write('meanwhile'), {}, await as('cy'))).errors).toEqual([]);

  now += 1_000;
  release();
  expect((await ann.next('waits')).data.posts.nodes).toEqual([{ _id: 'meanwhile' }]);
  expect((await ann.next('waits')).data.posts.nodes).toHaveLength(2);
  using cy = await connect(server, 'cy');
  cy.send('later', board);
  expect((await cy.next('later')).data.posts.nodes).toHaveLength(2);
  const inspected = await server.ask('{ replica { inspection { slowOperations { kind } } } }', {}, bearer(adminSecret));
  expect(inspected.data).toEqual({ replica: { inspection: { slowOperations: [] } } });
});

it('a write on a socket waits for the subscriptions of that socket, but not for those of a crowd', async () => {
  const turns = new Turns({ elapsed: () => 0, next: setImmediate, milliseconds: 1 });
  let now = 0;
  await using server = await openServer(clubSite, { turns, elapsed: () => now });
  await foundClub(server, 'ann', 'bob', 'cy');
  using ann = await connect(server, 'ann');
  using bob = await connect(server, 'bob');
  using cy = await connect(server, 'cy');
  const waitingTurns: (() => void)[] = [];
  const isOver = vi.spyOn(turns, 'isOver', 'get').mockReturnValue(true);
  const later = vi
    .spyOn(turns, 'later')
    .mockImplementation((line) => new Promise((next) => (line ? setImmediate(next) : waitingTurns.push(next))));
  const entered = vi.spyOn(Admissions.prototype, 'enter');
  const hurried = vi.spyOn(Admissions.prototype, 'hurry');
  for (const member of [bob, cy]) member.send('waits', board);
  await expect.poll(() => entered.mock.calls.length).toBe(2);
  ann.send('waits', board);
  ann.send('write', write('first'));
  await expect.poll(() => hurried.mock.calls.length).toBeGreaterThan(0);

  // One turn starts one subscription. Work that goes on after it gets turns as usual.
  now += 1_000;
  const [oneTurn] = waitingTurns;
  oneTurn?.();
  await expect.poll(() => waitingTurns.length).toBeGreaterThan(1);
  isOver.mockRestore();
  later.mockRestore();
  for (const turn of waitingTurns.slice(2)) turn();
  expect((await ann.next('write')).errors).toBeUndefined();
  expect((await ann.next('waits')).data.posts.nodes).toEqual([]);
  expect((await ann.next('waits')).data.posts.nodes).toEqual([{ _id: 'first' }]);

  now += 1_000;
  waitingTurns[1]?.();
  for (const member of [bob, cy]) expect((await member.next('waits')).data.posts.nodes).toEqual([{ _id: 'first' }]);
});

it('refuses subscriptions before its heap is full, keeps taking writes, and recovers', {
  timeout: 200_000,
}, async () => {
  await using server = await startServer({ ...clubSite, NODE_OPTIONS: '--max-old-space-size=200' });
  await foundClub(server, 'ann');
  using ann = await connect(server, 'ann');
  ann.send('board', board);
  await ann.next('board');
  const large = 'subscription ($text: String) { posts(where: { text: { eq: $text } }) { nodes { _id } } }';
  const crowd = [];
  let errors: unknown;
  while (errors === undefined) {
    const user = `user${crowd.length}`;
    await upsert(server, 'seats', { club: 'chess', user });
    const member = await connect(server, user);
    crowd.push(member);
    for (let n = 0; n < 20 && errors === undefined; n += 1) {
      member.send(`${n}`, large, { text: `${user} ${n}`.padEnd(30_000) });
      ({ errors } = await member.next(`${n}`));
    }
  }
  expect(errors).toMatchObject([
    { message: expect.stringContaining('--max-old-space-size'), extensions: { code: 'TOO_MANY_SUBSCRIPTIONS' } },
  ]);
  expect(crowd.length).toBeGreaterThan(5);
  expect((await server.ask(write('still'), {}, await as('ann'))).errors).toEqual([]);
  expect((await ann.next('board')).data.posts.nodes).toEqual([{ _id: 'still' }]);

  for (const member of crowd) member.socket.close();
  // A client sees its socket close before the server does.
  const metrics = async () => await (await fetch(`${server.url}/metrics`, { headers: bearer(adminSecret) })).text();
  await expect.poll(metrics).toMatch(/^tideline_subscriptions 1$/m);
  ann.send('again', board);
  expect((await ann.next('again')).errors).toBeUndefined();
});

it('survives large subscriptions that start together, and serves or refuses each', {
  timeout: 200_000,
}, async () => {
  await using server = await startServer({ ...clubSite, NODE_OPTIONS: '--max-old-space-size=192' });
  const users = Array.from({ length: 40 }, (_, n) => `user${n}`);
  await foundClub(server, ...users);
  for (let batch = 0; batch < 10; batch += 1) {
    const post = (n: number) => `p${n}: upsertPost(post: { club: "chess", text: "e4" }) { __typename }`;
    await asAdmin(server, `mutation { ${Array.from({ length: 500 }, (_, n) => post(n)).join(' ')} }`);
  }
  const crowd = await Promise.all(users.map((user) => connect(server, user)));
  const large = `subscription ($text: String) {
    posts(where: { text: { ne: $text } }, orderBy: [{ text: ASC }]) { inserted { node { replies { totalCount } } } } }`;

  for (const [n, member] of crowd.entries()) member.send('large', large, { text: `${n}` });
  const outcomes = await Promise.all(
    crowd.map(async ({ next, closed }) => {
      const { data, errors } = await Promise.race([next('large'), closed]);
      return errors?.[0].extensions.code ?? data?.posts.inserted.length;
    }),
  );

  expect(outcomes.filter((outcome) => outcome !== 5_000 && outcome !== 'TOO_MANY_SUBSCRIPTIONS')).toEqual([]);
  expect(outcomes).toContain('TOO_MANY_SUBSCRIPTIONS');
  expect((await server.ask(write('still'), {}, await as('user0'))).errors).toEqual([]);

  for (const member of crowd) member.socket.close();
  await Promise.all(crowd.map(({ closed }) => closed));
  using later = await connect(server, 'user0');
  let attempts = 0;
  const attempt = async () => {
    const id = `${attempts++}`;
    later.send(id, large, { text: '' });
    return (await later.next(id)).data?.posts.inserted.length;
  };
  await expect.poll(attempt, { timeout: 100_000, interval: 250 }).toBe(5_000);
});
