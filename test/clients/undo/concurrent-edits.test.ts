/** An edit that had not seen a mistake arrives before the mistake's undo. */
import { describe, expect, it } from 'vitest';
import { create, edit, openClinic, personAt, undoOf } from './clinic.ts';

const title = (text: string) => `set: { title: "${text}" }`;
const rivalCreation = 'upsertChart(chart: { _id: "d", ward: "w", title: "off", tags: ["off"] }) { __typename }';
const ofRival = { ward: 'w', title: 'off', tags: { ':off': true }, lost: [] };

it('redoes beside an offline edit that had not seen the undo, and yields to an edit that had', async () => {
  const { bob, admin, offline, read } = await openClinic();
  const phone = await offline();
  await phone.did(edit(title('off')));
  const undo = await bob.did(undoOf(await bob.did(edit(title('wanted')))));
  await phone.returns();

  expect(await bob.undo(undo)).toEqual([1]);
  expect(await read()).toMatchObject({ title: 'wanted', lost: ['off'] });

  await bob.did(edit(title('settled')));
  const seen = await bob.did(undoOf(await bob.did(edit(title('again')))));
  await admin.did(edit(title('last')));
  await bob.undo(seen);
  expect(await read()).toMatchObject({ title: 'last', lost: [] });
});

describe.each(['before', 'after'])('an offline edit that was made %s the mistake', (order) => {
  async function cross({ bob, offline }: Awaited<ReturnType<typeof openClinic>>, wrong: string, edited: string) {
    const phone = await offline();
    if (order === 'before') await phone.did(edited);
    const mistake = await bob.did(wrong);
    if (order === 'after') await phone.did(edited);
    await phone.returns();
    return mistake;
  }

  it('is alone after the undo, and in conflict again after the redo', async () => {
    const clinic = await openClinic();
    const { bob, read } = clinic;
    const mistake = await cross(clinic, edit(title('mistake')), edit(title('off')));
    const disputed = await read();

    const undo = await bob.did(undoOf(mistake));

    expect(await read()).toMatchObject({ title: 'off', lost: [] });
    expect([await bob.undo(mistake), await bob.undo(undo)]).toEqual([[0], [1]]);
    expect(await read()).toEqual(disputed);
    expect(await bob.undo(mistake)).toEqual([1]);
    expect(await read()).toMatchObject({ title: 'off', lost: [] });
  });

  it('leaves each kind of field as in a twin without the mistake', async () => {
    const clinic = await openClinic();
    const { bob, read } = clinic;
    const room = (text: string) => `set: { place: { room: "${text}" } }`;
    const cases = [
      ['set: { note: "x" }', 'set: { note: "off" }'],
      [title('same'), title('same')],
      ['set: { title: null }', title('off')],
      [title('x'), 'set: { title: null }'],
      [room('x'), room('off')],
      [room('x'), 'set: { place: null }'],
      ['set: { place: null }', room('off')],
      ['add: { tags: ["x", "y"] }', 'add: { tags: ["x"] }'],
      ['set: { tags: ["x"] }', 'add: { tags: ["off"] }'],
      ['increment: { visits: 100 }', 'increment: { visits: 1 }'],
      ['remove: [title]', title('off')],
      ['remove: [place]', room('off')],
      ['remove: [tags]', 'add: { tags: ["off"] }'],
      ['remove: [visits]', 'increment: { visits: 1 }'],
    ] as const;
    const both = (write: (id: string, changes: string) => string) =>
      cases.flatMap(([, off], index) => [`a${index}`, `b${index}`].map((id) => `${id}: ${write(id, off)}`)).join(' ');
    await bob.did(both(create));
    await bob.did(both((id) => edit('increment: { visits: 5 }, set: { title: "second" }', id)));
    const wrong = cases.map(([changes], index) => `a${index}: ${edit(changes, `a${index}`)}`).join(' ');
    const mistake = await cross(
      clinic,
      wrong,
      both((id, changes) => edit(changes, id)),
    );

    expect.soft(await bob.undo(mistake)).toEqual([cases.length]);

    for (const [index, pair] of cases.entries())
      expect.soft(await read(`a${index}`), pair.join(' beside ')).toEqual(await read(`b${index}`));
  });

  it("meets a colleague's value that only the mistake had replaced", async () => {
    const { bob, admin, offline, read } = await openClinic();
    const phone = await offline();
    if (order === 'before') await phone.did(edit(title('off')));
    const second = await admin.did(edit(title('second')));
    const mistake = await bob.did(edit(title('mistake')));
    if (order === 'after') await phone.did(edit(title('off')));
    await phone.returns();

    expect(await bob.undo(mistake)).toEqual([1]);

    const [shown, ...lost] = order === 'before' ? ['second', 'off'] : ['off', 'second'];
    expect(await read()).toMatchObject({ title: shown, lost });
    expect(await admin.undo(second)).toEqual([1]);
    expect(await read()).toMatchObject({ title: 'off', lost: [] });
  });

  it('keeps a document that both have created', async () => {
    const clinic = await openClinic();
    const mistake = await cross(clinic, create('d'), rivalCreation);

    expect([await clinic.bob.undo(mistake), await clinic.bob.undo(mistake)]).toEqual([[1], [0]]);
    expect(await clinic.read('d')).toEqual(ofRival);
  });

  it.each(['first', 'last'])('leaves the former value if it is undone too, %s', async (turn) => {
    const clinic = await openClinic();
    const { admin, read } = clinic;
    await cross(clinic, edit(title('mistake')), edit(title('off')));
    const { data } = await admin.post('{ history(collection: "charts", id: "c", first: 2) { nodes { transaction } } }');

    for (const { transaction } of turn === 'first' ? data.history.nodes : data.history.nodes.toReversed())
      expect(await admin.undo(transaction)).toEqual([1]);

    expect(await read()).toMatchObject({ title: 'first', lost: [] });
  });
});

describe.each(['a replica that is cut off', 'a spoke', 'the hub'])('an edit at %s', (place) => {
  async function openSides(seen = 'set: { note: "second" }') {
    const isReplica = place.includes('replica');
    const clinic = await openClinic(undefined, isReplica ? 2 : 1);
    const { site, world } = clinic;
    const spoke = isReplica ? undefined : await site.openSpoke('branch-1', { kind: 'branch' });
    const other = spoke?.at(0) ?? site.at(1);
    await clinic.bob.did(edit(seen));
    await world.settled();
    if (spoke) spoke.line.cut();
    else other.cutFromRedis();
    async function heal() {
      if (spoke) spoke.line.heal();
      else other.healRedis();
      await world.settled(30_000);
    }
    const ann = await personAt(place === 'the hub' ? site.at(0) : other, 'ann');
    const bob = await personAt(place === 'the hub' ? other : site.at(0), 'bob');
    return { ann, bob, heal, read: clinic.read };
  }

  it.each(['before', 'after'])('that was made %s the mistake is alone after the undo', async (order) => {
    const { ann, bob, heal, read } = await openSides();
    const former = await read();
    const edited = edit('set: { title: "off", note: "off" }, add: { tags: ["off"] }');
    if (order === 'before') await ann.did(edited);
    const mistake = await bob.did(edit('set: { title: "x", note: "x" }, remove: [tags]'));
    if (order === 'after') await ann.did(edited);
    await heal();

    expect.soft(await bob.undo(mistake)).toEqual([1]);

    expect(await read()).toEqual({ ...former, title: 'off', note: 'off', tags: { ...former.tags, ':off': true } });
  });

  // A refresh does not tell a spoke what the hub's writers had seen.
  const formerTitles = place === 'the hub' ? [] : ['a title', 'no title'];

  it.each(formerTitles)('over %s meets an older value that only the mistake had replaced', async (former) => {
    const { ann, bob, heal, read } = await openSides(former === 'no title' ? 'remove: [title]' : undefined);
    await bob.did(edit(title('second')));
    const mistake = await bob.did(edit(title('mistake')));
    await ann.did(edit(title('off')));
    await heal();

    expect(await bob.undo(mistake)).toEqual([1]);
    expect(await read()).toMatchObject({ title: 'off', lost: ['second'] });
  });

  it('keeps a document that both have created', async () => {
    const { ann, bob, heal, read } = await openSides();
    const mistake = await bob.did(create('d'));
    await ann.did(rivalCreation);
    await heal();

    expect(await bob.undo(mistake)).toEqual([1]);
    expect(await read('d')).toEqual(ofRival);
  });

  it('stays when a concurrent removal of its document is undone', async () => {
    const { ann, bob, heal, read } = await openSides();
    const former = await read();
    const mistake = await bob.did('removeChart(id: "c") { __typename }');
    await ann.did(edit(title('off')));
    await heal();

    expect.soft(await bob.undo(mistake)).toEqual([1]);

    expect(await read()).toEqual({ ...former, title: 'off' });
  });
});

it('yields to a device that had seen the mistake', async () => {
  const { bob, offline, read } = await openClinic();
  const mistake = await bob.did(edit('set: { title: "mistake" }, remove: [tags]'));
  const phone = await offline();
  await phone.did(edit('set: { title: "mended" }, add: { tags: ["new"] }'));
  await bob.did(edit('set: { note: "unseen" }'));
  await phone.returns();
  const mended = await read();

  expect([...(await bob.undo(mistake))].sort()).toEqual([0, 'c tags WRITTEN_SINCE', 'c title WRITTEN_SINCE']);
  expect(await read()).toEqual(mended);
});

it('judges the value that the undo uncovers', async () => {
  const { bob, admin, offline } = await openClinic();
  await admin.did(
    `upsertSeat(seat: { ward: "other", user: "ann" }) { __typename } d: ${create('d')} e: ${create('e')}`,
  );
  const phone = await offline();
  await phone.did(edit('set: { ward: "other", follows: "d" }'));
  const stayed = await bob.did(edit('set: { ward: "w" }'));
  const linked = await bob.did(edit('set: { follows: "e" }'));
  await phone.returns();
  await bob.did('removeChart(id: "d") { __typename }');

  expect(await bob.undo(stayed)).toBe('FORBIDDEN');
  expect(await bob.undo(linked)).toEqual([0, 'c follows TARGET_MISSING']);
});
