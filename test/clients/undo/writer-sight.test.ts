/** An undo must know what other writers had seen, wherever they wrote, or say that it cannot tell. */
import { describe, expect, it } from 'vitest';
import { undoLimits } from '../../../common/limits/history.ts';
import * as t from '../../../definitions/language.ts';
import { all, chartFields, collections, edit, member, openClinic, options, personAt } from './clinic.ts';

const note = (text: string) => edit(`set: { note: "${text}" }`);
const noNote = edit('remove: [note]');
const removal = 'removeChart(id: "c") { __typename }';

// Without `updatedAt`, the removal of a field leaves no entry that a later write could name.
const { updatedAt, ...plainFields } = chartFields;
const charts = t.collection('Chart', plainFields, { access: all(member) });

async function openSides(place: string) {
  const isSpoke = place === 'a spoke';
  const clinic = await openClinic(t.defineCollections({ ...collections, charts }, options), isSpoke ? 1 : 2);
  const spoke = isSpoke ? await clinic.site.openSpoke('branch-1', { kind: 'branch' }) : undefined;
  const far = spoke?.at(0) ?? clinic.site.at(1);
  await clinic.bob.did(note('seen'));
  await clinic.world.settled();
  async function cut() {
    await clinic.world.settled();
    if (spoke) spoke.line.cut();
    else far.cutFromRedis();
  }
  async function heal() {
    if (spoke) spoke.line.heal();
    else far.healRedis();
    await clinic.world.settled(30_000);
  }
  return { ...clinic, far, cut, heal };
}

describe.each(['a spoke', 'a replica that is cut off'])('a device of %s', (place) => {
  it.each(['the mistake', 'the original'])('V29: removes a restored field if it saw %s', async (seen) => {
    const { bob, far, offline, cut, heal, read } = await openSides(place);
    const early = seen === 'the original' ? await offline(far) : undefined;
    const mistake = await bob.did(noNote);
    const phone = early ?? (await offline(far));
    await cut();
    await bob.undo(mistake);
    await phone.did(edit('set: { title: "own" }'));
    await phone.did(removal);
    await phone.returns();
    await heal();

    expect(await read()).toBeUndefined();
  });

  it('removes no restored value that it never got', async () => {
    const { bob, far, offline, cut, heal, read } = await openSides(place);
    const phone = await offline(far);
    await bob.did(note('unseen'));
    const mistake = await bob.did(noNote);
    await cut();
    await bob.undo(mistake);
    await phone.did(removal);
    await phone.returns();
    await heal();

    expect(await read()).toEqual({ note: 'unseen', lost: [] });
  });

  it.each([[[]], [['unseen']]])('is in conflict with %j after the undo', async (lost) => {
    const { bob, far, offline, cut, heal, read } = await openSides(place);
    const phone = await offline(far);
    await cut();
    for (const text of lost) await bob.did(note(text));
    const mistake = await bob.did(note('mistake'));
    await phone.did(note('off'));
    await phone.returns();
    await heal();

    expect(await bob.undo(mistake)).toEqual([1]);
    expect(await read()).toMatchObject({ note: 'off', lost });
  });
});

it.each([[[]], [['unseen']]])("a spoke's own undo leaves its device in conflict with %j", async (lost) => {
  const { world, far, offline, read } = await openSides('a spoke');
  const bob = await personAt(far, 'bob');
  const phone = await offline(far);
  for (const text of lost) await bob.did(note(text));
  const mistake = await bob.did(note('mistake'));
  await phone.did(note('off'));
  await phone.returns();

  expect(await bob.undo(mistake)).toEqual([1]);
  await world.settled();
  expect(await read()).toMatchObject({ note: 'off', lost });
});

it("a spoke says that it cannot tell what the hub's writer had seen", async () => {
  const { ann, far, cut, heal, read } = await openSides('a spoke');
  const bob = await personAt(far, 'bob');
  await cut();
  await bob.did(note('unseen'));
  const mistake = await bob.did(note('mistake'));
  await ann.did(note('off'));
  await heal();

  expect(await bob.undo(mistake, 'whole: true')).toEqual([0, 'c note UNCERTAIN']);
  expect([await bob.undo(mistake), await bob.undo(mistake)]).toEqual([[1, 'c note UNCERTAIN'], [0]]);
  expect(await read()).toMatchObject({ note: 'off', lost: [] });
});

it('says that it cannot tell what a replica had seen that wrote at the same moment', async () => {
  const { bob, far } = await openSides('a replica');
  const ann = await personAt(far, 'ann');
  // Ann's write must be the later one in the log, as an earlier one has certainly not seen the mistake.
  far.link.conditions.latency = [20, 20];
  const [mistake] = await Promise.all([bob.did(note('mistake')), ann.did(note('off'))]);

  expect(await bob.undo(mistake)).toEqual([1, 'c note UNCERTAIN']);
});

it.each([
  { between: undoLimits.versionsWithOriginals - 1, answer: [1], shown: 'seen' },
  { between: undoLimits.versionsWithOriginals, answer: [1, 'c note UNCERTAIN'], shown: undefined },
])('answers $answer for an edit $between versions after a missed removal', async ({ between, answer, shown }) => {
  const { bob, admin, offline, read } = await openClinic();
  await bob.did(note('seen'));
  const phone = await offline();
  const mistake = await bob.did(noNote);
  for (let count = 0; count < between; count++) await bob.did(edit('increment: { visits: 1 }'));
  await phone.did(edit('set: { note: "off" }, add: { tags: ["new"] }'));
  await phone.returns();
  const { data } = await admin.post('{ history(collection: "charts", id: "c", first: 1) { nodes { transaction } } }');
  await bob.undo(mistake);

  expect(await admin.undo(data.history.nodes[0].transaction)).toEqual(answer);
  expect((await read()).note).toBe(shown);
});
