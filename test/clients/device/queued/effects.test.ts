/** A queued custom mutation whose run at the server does not do what its device showed. */
import { describe, expect, it } from 'vitest';
import * as language from '../../../../definitions/language.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import { refusalsOf, write } from './clinic.ts';
import {
  asTools,
  contents,
  mutations,
  type Named,
  type OwnMutations,
  resolvers,
  screen,
  type Writer,
  workshopIn,
} from './workshop.ts';

type OptimisticFunctions = Readonly<Record<string, (args: Named, writer: Writer) => void>>;

const dismissBob = 'removeMember(id: "bob")';
const moveJob = 'updateJob(id: "a", set: { crew: "theirs" })';
const removeJob = 'removeJob(id: "a")';

/** Bob's device has shown the screen, and is offline. */
async function openWorkshop(own: OwnMutations = {}, optimistic: OptimisticFunctions = {}) {
  const collections = workshopIn(language, own);
  const site = await createTestSite({ collections });
  expect((await site.admin.execute(contents)).errors).toBeUndefined();
  const device = await site.user('bob').device({ autoSync: true, resolvers, optimistic });
  await device.execute(screen);
  await device.synced();
  await device.goOffline();

  return {
    site,
    device,
    ann: site.user('ann'),
    restart: () => site.deploy(collections),
    /** Runs a mutation that has a visible effect. */
    async queue(name: string, id = 'a') {
      let isShown = false;
      const onShown = () => {
        isShown = true;
      };
      const { errors } = await device.execute(`mutation { ${name}(id: "${id}") }`, {}, { onShown });
      expect({ errors, isShown }).toEqual({ errors: undefined, isShown: true });
    },
    async reconnect() {
      await device.goOnline();
      return refusalsOf(device.client);
    },
    stored: async (selection: string) => (await site.admin.execute(`{ ${selection} }`)).data,
    /** Sends a mutation of Bob with a claim about its effects. @returns its first error */
    async claim(field: string, effects: unknown) {
      const extensions = { causality: { writtenAt: site.clock.now().getTime() }, device: { seed: 's', effects } };
      const body = JSON.stringify({ query: `mutation { f: ${field} }`, extensions });
      const headers = { 'content-type': 'application/json' };
      const response = await site.user('bob').fetch('/graphql', { method: 'POST', headers, body });
      return JSON.parse(await response.text()).errors?.[0];
    },
    [Symbol.asyncDispose]: () => site.close(),
  };
}

describe('a shared mutation', () => {
  it.each([dismissBob, moveJob, removeJob])('V140: is refused whole and listed after %s', async (change) => {
    await using workshop = await openWorkshop();
    await workshop.queue('take');
    await workshop.queue('finishAll');
    await workshop.queue('comment');
    await workshop.device.restart();
    await write(workshop.site.admin, change);

    expect(await workshop.reconnect()).toEqual(['DOCUMENT_NOT_FOUND', 'DOCUMENT_NOT_FOUND', 'PRECONDITION_FAILED']);
    expect(await workshop.stored('job(id: "b") { isDone }')).toEqual({ job: { isDone: false } });
  });

  it('V140: is stored if nothing has changed', async () => {
    await using workshop = await openWorkshop();
    const names = ['take', 'help', 'usePart', 'comment', 'sign', 'summarize', 'readAll'];
    for (const name of names) await workshop.queue(name);
    await workshop.queue('drop', 'b');
    await workshop.queue('finishAll');

    expect(await workshop.reconnect()).toEqual([]);
    expect(
      await workshop.stored('jobs(where: { isDone: { eq: true } }) { totalCount } remarks { totalCount }'),
    ).toEqual({
      jobs: { totalCount: 1 },
      remarks: { totalCount: 4 },
    });
  });

  it('V140: is stored for the remaining rows when its user retries it', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('finishAll');
    await write(workshop.ann, removeJob);
    expect(await workshop.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);

    await workshop.device.client.status.get().refused[0]?.retry();

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('job(id: "b") { isDone }')).toEqual({ job: { isDone: true } });
  });

  it.each([
    ['take', 'updateJob(id: "a", set: { owner: "ann" })'],
    ['usePart', 'updateJob(id: "a", increment: { parts: -1 })'],
    ['drop', 'updateJob(id: "a", set: { isDone: true })'],
    ['sign', 'upsertRemark(remark: { _id: "signed-a", crew: "ours", job: "a" })'],
    ['finishAll', 'updateJobs(where: { isDone: { eq: false } }, set: { isDone: true, owner: "ann" })'],
  ])('%s is listed if its condition fails after %s', async (name, change) => {
    await using workshop = await openWorkshop();
    await workshop.queue(name);
    await write(workshop.ann, change);

    expect(await workshop.reconnect()).toEqual(['PRECONDITION_FAILED']);
  });

  it.each([
    ['finish', 'updateJob(id: "a", set: { isDone: true, doneAt: "2020-01-01T00:00:00Z", owner: "ann" })'],
    ['take', 'updateJob(id: "a", set: { owner: "bob" })'],
    ['help', 'updateJob(id: "a", add: { helpers: ["ann", "bob"] })'],
    ['summarize', 'upsertRemark(remark: { crew: "ours", text: "summary" })'],
    ['drop', removeJob],
  ])('%s is not listed, as its effect holds after %s', async (name, change) => {
    await using workshop = await openWorkshop();
    await workshop.queue(name);
    await write(workshop.ann, change);
    await workshop.restart();

    expect(await workshop.reconnect()).toEqual([]);
  });

  it('skips a visible row that its search has stopped finding, as a write by filter does', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('finishAll');
    await write(workshop.ann, 'updateJob(id: "a", set: { isDone: true, owner: "ann" })');

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('a: job(id: "a") { owner } b: job(id: "b") { owner }')).toEqual({
      a: { owner: 'ann' },
      b: { owner: 'bob' },
    });
  });

  it('V140: is listed if the row that it removes is hidden', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('drop');
    await write(workshop.site.admin, moveJob);

    expect(await workshop.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
  });

  it('V140: is not listed for a dependent that its removal took along on the device', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('drop');
    await write(workshop.ann, 'updateRemark(id: "old", set: { job: "b" })');

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('job(id: "a") { _id } remark(id: "old") { _id }')).toEqual({
      job: null,
      remark: { _id: 'old' },
    });
  });

  it('V140: learns that its row is erased', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('finish');
    await write(workshop.site.admin, 'erase(collection: "jobs", id: "a")');

    expect(await workshop.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
    const [refused] = workshop.device.client.status.get().refused;
    expect(refused?.error.errors).toMatchObject([{ extensions: { erased: true } }]);
  });

  it('V140: may skip its rows if its field says so', async () => {
    await using workshop = await openWorkshop();
    await workshop.queue('finishIfPossible');
    await write(workshop.ann, removeJob);

    expect(await workshop.reconnect()).toEqual([]);
  });
});

describe('a mutation with an optimistic function', () => {
  type Name = keyof typeof mutations;

  /** The server and the device run the same code under the name `own…`. */
  function openWithOwn(names: readonly Name[], isAdmin = false) {
    const own = names.map((name) => [`own${name}`, { work: mutations[name], isAdmin }] as const);
    const optimistic: OptimisticFunctions = Object.fromEntries(
      own.map(([name, { work }]) => [name, (args: Named, writer: Writer) => work(undefined, args, asTools(writer))]),
    );
    return openWorkshop(Object.fromEntries(own), optimistic);
  }

  it.each([dismissBob, moveJob, removeJob])('is refused whole and listed after %s', async (change) => {
    const names = ['take', 'finishAll', 'comment'] as const;
    await using workshop = await openWithOwn(names);
    for (const name of names) await workshop.queue(`own${name}`);
    await write(workshop.site.admin, change);

    expect(await workshop.reconnect()).toEqual(names.map(() => 'DOCUMENT_NOT_FOUND'));
    expect(await workshop.stored('job(id: "b") { isDone }')).toEqual({ job: { isDone: false } });
  });

  it('is listed if the admin misses a removed row, and stored if the admin writes a hidden one', async () => {
    await using workshop = await openWithOwn(['finish'], true);
    await workshop.queue('ownfinish', 'a');
    await workshop.queue('ownfinish', 'b');
    await write(workshop.site.admin, removeJob, 'updateJob(id: "b", set: { crew: "theirs" })');

    expect(await workshop.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
    expect(await workshop.stored('job(id: "b") { isDone }')).toEqual({ job: { isDone: true } });
  });

  it('is not refused for rows that the resolver never writes, even if one is gone', async () => {
    const own: OwnMutations = { notify: { work: (_, __, { get }) => void get('jobs', 'b') } };
    await using workshop = await openWorkshop(own, {
      notify(_, { update, upsert }) {
        for (const id of ['a', 'b']) update('jobs', id, { set: { owner: 'sending' } });
        upsert('remarks', { crew: 'ours', job: 'b', text: 'sending' });
      },
    });
    await workshop.queue('notify');
    await write(workshop.ann, removeJob);

    expect(await workshop.reconnect()).toEqual([]);
  });

  it('is not refused for rows that its own run hides', async () => {
    const leave: OwnMutations[string] = {
      work(_, __, { find, remove }) {
        find('jobs');
        remove('members', 'bob');
      },
    };
    await using workshop = await openWorkshop({ leave }, { leave: (_, { remove }) => void remove('jobs', 'a') });
    await workshop.queue('leave');

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('member(id: "bob") { _id }')).toEqual({ member: null });
  });

  it('may guess a wrong id, which also costs no later search its mutation', async () => {
    await using workshop = await openWorkshop(
      { note: { work: mutations.comment } },
      { note: ({ id }, { upsert }) => void upsert('remarks', { _id: 'guess', crew: 'ours', job: id, text: 'new' }) },
    );
    await workshop.queue('note');
    await workshop.queue('readAll');

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('remarks { nodes { text } }')).toEqual({
      remarks: { nodes: [{ text: 'read' }, { text: 'read' }] },
    });
  });
});

describe('a list of effects', () => {
  const effectOn = (kind: string, ids: unknown) => ({
    f: { isGuess: false, rows: [{ kind, collection: 'jobs', ids }] },
  });

  it('gets the same answer for a hidden document as for a free id, also if the admin writes it', async () => {
    await using workshop = await openWorkshop({ own: { work: mutations.take, isAdmin: true } });
    async function answersFor(id: string) {
      const answers: unknown[] = [];
      for (const name of ['take', 'own'])
        for (const kind of ['change', 'creation', 'removal'])
          answers.push(await workshop.claim(`${name}(id: "${id}")`, effectOn(kind, [id])));
      return JSON.stringify(answers).replaceAll(id, 'ID');
    }

    const free = await answersFor('unused');

    expect(free).toContain('DOCUMENT_NOT_FOUND');
    expect(await answersFor('hidden')).toBe(free);
  });

  it('is bad input if it is malformed or too long', async () => {
    await using workshop = await openWorkshop();
    const many = Array.from({ length: 2_001 }, (_, index) => `j${index}`);

    for (const effects of [
      'a',
      { f: null },
      effectOn('other', ['a']),
      effectOn('change', [1]),
      effectOn('change', many),
    ])
      expect(await workshop.claim('take(id: "a")', effects)).toMatchObject({
        message: expect.stringContaining('extensions.device.effects'),
        extensions: { code: 'BAD_USER_INPUT' },
      });
  });

  it('names only the first rows of a large mutation, which is stored whole', async () => {
    await using workshop = await openWorkshop();
    const documents = Array.from({ length: 2_100 }, (_, index) => ({ _id: `j${index}`, crew: 'ours', isDone: false }));
    const upsert = 'mutation ($documents: [JobInput!]!) { upsertJobs(documents: $documents) { __typename } }';
    expect((await workshop.site.admin.execute(upsert, { documents })).errors).toBeUndefined();
    await workshop.reconnect();
    await workshop.device.goOffline();
    await workshop.queue('finishAll');

    expect(await workshop.reconnect()).toEqual([]);
    expect(await workshop.stored('jobs(where: { isDone: { eq: true } }) { totalCount }')).toEqual({
      jobs: { totalCount: 2_102 },
    });
  });
});
