/** A removal arrives between a mistake and its undo, and does not find what the mistake has taken. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld, pass } from '../../world/present.ts';
import { edit, remove, upsert } from '../earlier/site.ts';
import { openApp, type People, undoOf, update, withPeople } from './site.ts';
import {
  change,
  completions,
  layouts,
  openLinked,
  openReplicas,
  reach,
  removal,
  sale,
  tip,
  unset,
  type Write,
} from './two-sides.ts';

beforeEach(openWorld);

describe.each(Object.entries(layouts))('a removal at %s', (at, open) => {
  async function openCut() {
    const sides = await open();
    const { near, far, link } = sides;
    await near.bob.did(`${sale('o')} l: ${upsert('lines', '_id: "l", order: "o"')}`);
    await reach(near, far);
    link.cut();
    const shown = async () => {
      link.heal();
      await completions(sides);
      const [here, there] = await Promise.all(
        [near, far].map(async ({ admin }) => [await admin.read('orders', 'o'), await admin.read('lines', 'l')]),
      );
      expect(there).toEqual(here);
      return here;
    };
    return { ...sides, shown, whole: [await near.admin.read('orders', 'o'), await near.admin.read('lines', 'l')] };
  }

  it('that changed no value has an undo which the other side can read', async () => {
    const { far, shown, whole } = await openCut();
    const idle = await far.bob.did(unset('receipt')('o'));
    await shown();

    expect(await far.bob.undo(idle)).toEqual([1]);
    const query = '{ history(collection: "orders", id: "o", first: 1) { nodes { paths } } }';
    expect((await far.bob.post('graphql', { query })).data.history.nodes).toEqual([{ paths: ['receipt'] }]);

    expect(await shown()).toEqual(whole);
  });

  it('takes its field out of a document that comes back', async () => {
    const { near, far, shown, whole } = await openCut();
    const mistake = await near.ann.did(removal('o'));
    const idle = await far.bob.did(unset('cents')('o'));
    await shown();

    await near.ann.undo(mistake);

    expect(await shown()).toEqual([{ ...whole[0], cents: undefined }, whole[1]]);
    await (at === 'the hub' ? far : near).bob.did(undoOf(idle));
    expect(await shown()).toEqual(whole);
  });

  it.each(['before', 'after'])(
    'of a removed document counts if it arrives %s the undo, and can be undone',
    async (order) => {
      const { near, far, shown, whole } = await openCut();
      const mistake = await near.ann.did(removal('o'));
      const second = await far.bob.did(removal('o'));
      if (order === 'before') await shown();

      await near.ann.undo(mistake);

      expect(await shown()).toEqual([undefined, undefined]);
      const hub = at === 'the hub' ? far : near;
      await hub.bob.did(undoOf(second));
      await hub.ann.did(undoOf(mistake));
      expect(await shown()).toEqual(whole);
    },
  );
});

it.each(['first', 'second'])(
  'a document that two spokes removed needs both undos, the %s one first',
  async (leader) => {
    const sides = await openLinked();
    const { near, far } = sides;
    const spokes = [far, await withPeople(await near.openSpoke('kiosk-7'))];
    await near.bob.did(sale('o'));
    const whole = await near.bob.read('orders', 'o');
    for (const spoke of spokes) await reach(near, spoke);
    for (const { line } of spokes) line.cut();
    const removals = await Promise.all(
      spokes.map(async (spoke) => ({ spoke, made: await spoke.ann.did(removal('o')) })),
    );
    for (const spoke of spokes) {
      spoke.line.heal();
      await reach(spoke, near);
      spoke.line.cut();
    }
    for (const { spoke, made } of removals) await spoke.ann.did(undoOf(made));

    const shown = [];
    for (const spoke of leader === 'first' ? spokes : spokes.toReversed()) {
      spoke.line.heal();
      await completions({ near, far: spoke, link: spoke.line });
      shown.push(await near.bob.read('orders', 'o'));
    }

    expect(shown).toEqual([undefined, whole]);
  },
);

describe.each(['a spoke', 'the hub'] as const)("a device's removal at %s, with the undo at the other site", (at) => {
  const mistakes = [change('set: { cents: 9, tags: ["x"] }'), change('discard: { tags: ["a"] }'), unset('tip')];
  const removals = [
    ...['cents', 'tags', 'tip'].map(unset),
    change('discard: { tags: ["a"] }'),
    change('set: { tags: ["o"] }'),
  ];

  it.each(['nothing', 'an undo', 'unseen work', 'own work', 'many versions'])('counts after %s', async (past) => {
    const sides = await layouts[at]();
    const { near, far, link } = sides;
    const cases = mistakes.flatMap((mistake, a) => removals.map((late, b) => ({ id: `${a}${b}`, mistake, late })));
    const all = (write: Write) =>
      cases.map(({ id }) => `a${id}: ${write(id)} b${id}: ${write(`${id} twin`)}`).join(' ');
    await near.bob.did(all(sale));
    await near.bob.did(all(tip(3)));
    if (past === 'an undo') await near.ann.undo(await near.ann.did(all(removal)));
    await reach(near, far);
    const offline = { basedOn: await far.bob.write(sale('seen')), client: 'phone' };
    const work = all(change('set: { cents: 2 }, add: { tags: ["c"] }'));
    if (past === 'unseen work') await far.ann.did(`${work} ${all(tip(20)).replaceAll(/\b([ab]\d\d):/g, 'c$1:')}`);
    if (past === 'own work') await far.bob.did(work, offline);
    await reach(far, near);
    const mistake = await near.ann.did(cases.map(({ id, mistake }) => `m${id}: ${mistake(id)}`).join(' '));
    await reach(near, far);
    link.cut();
    for (let count = 0; past === 'many versions' && count < 40; count++)
      await far.ann.did(all(change('set: { store: "7" }')));
    for (const { id, late } of cases) await far.bob.did(`a: ${late(id)} b: ${late(`${id} twin`)}`, offline);
    await near.ann.undo(mistake);

    link.heal();

    await completions(sides);
    for (const { id, mistake, late } of cases)
      expect
        .soft(await far.admin.read('orders', id), `${mistake(id)} ${late(id)}`)
        .toEqual({ ...(await far.admin.read('orders', `${id} twin`)), _id: id });
  });
});

it.each(['token', 'time'])("a member's offline removal takes the replaced value that its %s shows", async (by) => {
  const sides = await openReplicas();
  const { near, far } = sides;
  const writtenAt = Date.now();
  await pass(1);
  const { token, extensions } = await near.ann.send(edit('set: { text: "wrong", title: "wrong" }'));
  await far.bob.read('tasks', 't', token);
  const offline = by === 'token' ? { basedOn: near.basedOn } : { writtenAt };
  const late = await far.bob.did(update('tasks', 't', '{ remove: { path: "text" } }'), offline);
  await reach(far, near);

  await near.ann.undo(extensions.causality.transaction);

  await completions(sides);
  const { title, text } = await far.bob.read();
  expect({ title, text }).toEqual({ title: 'first', text: undefined });
  expect(await far.bob.undo(late)).toEqual([1]);
  await completions(sides);
  expect(await far.bob.read()).toMatchObject({ text: 'first' });
});

it.each(['discard: { labels: ["a", "b"] }', 'remove: [labels]'])(
  "a member's removal is a later write after %s",
  async (changes) => {
    const { ann, bob } = await openApp();
    const mistake = await ann.did(edit(changes));
    const idle = await bob.did(edit('discard: { labels: ["a"] }'));

    expect(await ann.undo(mistake)).toEqual([1, 't labels.:a WRITTEN_SINCE']);

    expect((await bob.read()).labels).toEqual({ ':b': true });
    await bob.undo(idle);
    await ann.undo(mistake);
    expect((await bob.read()).labels).toEqual({ ':a': true, ':b': true });
  },
);

it("a member's second removal holds up the undo of the first, and shows in no page of history", async () => {
  const { near, far, link } = await openReplicas();
  const kinds = async ({ post }: People['ann'], id = 'id: "t"') => {
    const { data } = await post('graphql', { query: `{ history(collection: "tasks", ${id}) { nodes { kind } } }` });
    return data.history.nodes.map(({ kind }: { kind: string }) => kind.toLowerCase());
  };
  await near.bob.did(upsert('comments', '_id: "c", task: "t", user: "bob"'));
  await reach(near, far);
  const whole = await near.admin.all('tasks', 'comments');
  link.cut();
  const [first, second] = [await near.ann.did(remove('tasks', 't')), await far.bob.did(remove('tasks', 't'))];
  link.heal();
  await reach(far, near);

  expect(await near.admin.undo(first)).toEqual([0, 't WRITTEN_SINCE', 'c WRITTEN_SINCE']);
  expect([await kinds(near.ann), await kinds(near.admin, '')]).toEqual(Array(2).fill(['removed', 'created']));
  expect(await near.bob.undo(second)).toEqual([0]);
  expect(await near.ann.undo(first)).toEqual([2]);
  expect(await near.admin.all('tasks', 'comments')).toEqual(whole);
});

it("a spoke's removal of a value that is gone is a later write at the hub", async () => {
  const { near, far } = await openLinked();
  await near.bob.did(sale('o'));
  const mistake = await near.ann.did(unset('cents')('o'));
  await reach(near, far);
  await far.bob.did(unset('cents')('o'));
  await reach(far, near);

  expect(await near.ann.undo(mistake)).toEqual([0, 'o cents WRITTEN_SINCE']);
});
