/** The judge accepts the right end of a small story, and notices each wrong one. */
import { describe, expect, it } from 'vitest';
import { importsOf, projectFiles } from '../../tidy/source-files.ts';
import { keptAfterErasure } from './erasures.ts';
import { type Change, Journal, type Row, type Screen, type Sight, type View, type Write } from './journal.ts';
import { judge } from './judge.ts';
import { judgeShelves, leafletsOf } from './library.ts';
import { hiddenAmongLosses, judgeLosses } from './losses.ts';
import { Past } from './past.ts';
import { mayRead } from './rights.ts';
import { type Moment, State } from './state.ts';
import { maybe, no } from './truth.ts';

const document = 'topics/t';
const empty: Row = {
  parent: [],
  role: [],
  title: [],
  body: [],
  diagnosis: [],
  fee: [],
  photo: [],
  tags: [],
  visits: [],
};
const title = (value: string): Change => ({ kind: 'set', document, field: 'title', value });

/** Writes are a minute apart. */
const write = (number: number, seen: readonly number[], ...changes: Change[]): Write => ({
  number,
  user: 'admin',
  device: undefined,
  isAtSpoke: false,
  at: number * 60_000,
  hasTrueTime: true,
  form: 'update',
  changes,
  queued: undefined,
  arrivals: [{ at: number * 60_000, receipts: new Set(seen) }],
  outcome: 'accepted',
  undos: [],
});

const screen = (receipts: readonly number[], row: Partial<Row>, name = document): Screen => ({
  reader: 'the reader',
  user: 'admin',
  device: undefined,
  at: 3_600_000,
  isSettled: true,
  receipts: new Set(receipts),
  known: new Set(),
  rows: new Map([[name, { ...empty, ...row }]]),
  asksFor: () => true,
  slips: undefined,
});

function faultsOf(writes: readonly Write[], end: Screen, ...earlier: Screen[]): readonly string[] {
  const journal = new Journal();
  journal.writes.push(...writes);
  journal.screens.push(...earlier);
  for (const { number } of writes) journal.delivered.add(number);
  return [...judge(journal, end)].map(({ kind }) => kind);
}

const first = write(0, [], title('first'));
const older = write(1, [0], title('older'));
const newer = write(2, [0], title('newer'));

it.each([
  [[0, 1, 2], ['newer', 'older'], []],
  [[0, 1, 2], ['newer'], ['lost value']],
  [[0, 1, 2], ['older', 'newer'], ['older value wins']],
  [[0, 1, 2], ['newer', 'older', 'first'], ['stray value']],
  [[0, 2], ['newer'], ['lost write']],
])('judges concurrent edits with the receipts %j and the titles %j', (receipts, titles, faults) => {
  expect(faultsOf([first, older, newer], screen(receipts, { title: titles }))).toEqual(faults);
});

describe("a device's write", () => {
  const sight: Sight = { views: [{ screen: screen([0], { title: ['first'] }), isLatest: true }], contactAt: 30_000 };
  const queued = { before: sight, after: sight, lineResetTimes: undefined };
  const stored: Write = { ...older, device: 'ann', queued };
  const unstored: Write = { ...stored, mayBeFromMemory: true };
  const failure = { outcome: 'failed', refusal: 'STORAGE_FAILED' } as const;
  const twice = [...older.arrivals, { at: 90_000, receipts: new Set([0]), isRepeated: true }];

  it.each([
    ['fails for its broken storage', { ...unstored, ...failure }, false, []],
    ['fails for a sound storage', { ...stored, ...failure }, false, ['needless refusal']],
    ['is committed after its failure', { ...unstored, ...failure }, true, ['refused write counts']],
    ['is committed after an unknown outcome', { ...unstored, outcome: 'unknown' }, true, []],
    ['is lost after its success', unstored, false, ['lost write']],
    ['is committed twice', { ...unstored, arrivals: twice }, true, ['repeated write']],
  ] as const)('%s', (_, own, isCommitted, faults) => {
    const end = isCommitted ? screen([0, 1], { title: ['older'] }) : screen([0], { title: ['first'] });

    expect(faultsOf([first, own], end)).toEqual(faults);
  });

  it.each([
    [['newer', 'older'], []],
    [['older'], ['lost value']],
  ])('from memory has overtaken a stored one, and the titles are %j', (titles, faults) => {
    const overtaken = { ...stored, arrivals: [{ at: 180_000, receipts: new Set([0, 2]) }] };
    const overtaking = { ...newer, device: 'ann', queued, mayBeFromMemory: true };

    expect(faultsOf([first, overtaken, overtaking], screen([0, 1, 2], { title: titles })).slice(0, 1)).toEqual(faults);
  });
});

it.each([
  [[], ['stray value']],
  [[{ from: 90_000, until: 170_000 }], []],
])("judges a value that stays beneath a device's two edits, after the outages %j", (outages, faults) => {
  const queuedAfter = (...receipts: number[]) => {
    const sight: Sight = { views: [{ screen: screen(receipts, {}), isLatest: true }], contactAt: 0 };
    return { device: 'ann', queued: { before: sight, after: sight, lineResetTimes: undefined } };
  };
  const heldBack = { ...older, ...queuedAfter(0), arrivals: [{ at: 180_001, receipts: new Set([0, 2]) }] };
  const journal = new Journal();
  journal.writes.push(first, heldBack, newer, { ...write(3, [0, 1, 2], title('last')), ...queuedAfter(0, 1, 2) });
  journal.outagesByDevice.set('ann', outages);
  for (const { number } of journal.writes) journal.delivered.add(number);

  const found = judge(journal, screen([0, 1, 2, 3], { title: ['last', 'newer'] }));

  expect([...found].map(({ kind }) => kind)).toEqual(faults);
});

describe('a queued edit of a title that a colleague has changed at 60 s', () => {
  const page = (receipts: readonly number[], text: string, isLatest = true): View => ({
    screen: screen(receipts, { title: [text] }),
    isLatest,
  });
  const home = (...receipts: number[]): View => ({ screen: screen(receipts, {}, 'topics/other'), isLatest: true });
  const sights: readonly (readonly [string, Sight, readonly string[], readonly string[]])[] = [
    ['never loaded, and a contact before', { views: [home(0)], contactAt: 30_000 }, ['lost value'], []],
    ['never loaded, and a contact afterwards', { views: [home(0, 1)], contactAt: 90_000 }, [], ['stray value']],
    ['shown before', { views: [home(0, 1), page([0], 'first')], contactAt: 90_000 }, ['lost value'], []],
    ['shown afterwards', { views: [home(0), page([0, 1], 'older')], contactAt: 90_000 }, [], ['stray value']],
    ['perhaps synced since', { views: [home(0, 1), page([0], 'first', false)], contactAt: 90_000 }, [], []],
  ];

  it.each(sights)('is judged for a row that was %s', (_, sight, ifReplaced, ifKept) => {
    const writes = [
      first,
      older,
      { ...newer, device: 'ann', queued: { before: sight, after: sight, lineResetTimes: undefined } },
    ];

    expect(faultsOf(writes, screen([0, 1, 2], { title: ['newer'] }))).toEqual(ifReplaced);
    expect(faultsOf(writes, screen([0, 1, 2], { title: ['newer', 'older'] }))).toEqual(ifKept);
  });

  it.each<[string, Sight['views'], number, number[] | undefined, string[]]>([
    ['arrives promptly', [home(0)], 2_000, [], []],
    ['arrives later', [home(0)], 2_001, [], ['lost value']],
    ['arrives after a reset of its line', [home(0)], 100, [120_050], ['lost value']],
    ['has basedOn', [home(0)], 100, undefined, ['lost value']],
    ['is of a shown row', [home(0), page([0], 'first')], 100, [], ['lost value']],
    ['is of a row that was shown earlier', [home(0), page([0], 'first', false)], 100, [], ['lost value']],
  ])(
    'is judged if it replaces that title after the last contact, and %s',
    (_, views, delay, lineResetTimes, faults) => {
      const sight = { views, contactAt: 30_000 };
      const arrivals = [{ at: newer.at + delay, receipts: new Set([0, 1]) }];
      const edit = { ...newer, device: 'ann', arrivals, queued: { before: sight, after: sight, lineResetTimes } };

      expect(faultsOf([first, older, edit], screen([0, 1, 2], { title: ['newer'] }))).toEqual(faults);
    },
  );
});

it('lets no concurrent edit hold up an undo', () => {
  const mistake: Write = { ...newer, undos: [{ at: 180_000, isAtSpoke: false, outcome: 'accepted' }] };

  expect(faultsOf([first, older, mistake], screen([0, 1], { title: ['older'] }))).toEqual([]);
  expect(faultsOf([first, older, mistake], screen([0, 1], { title: ['newer', 'older'] }))).toEqual(['stray value']);
});

it('notices half a transaction, a repeated one, an effect before its cause, and a write that goes back', () => {
  const writes = [first, write(1, [0], { kind: 'add', document, field: 'visits', value: '1' })];
  const end = screen([0, 1], { title: ['first'], visits: ['1'] });
  const after = (earlier: Screen) => faultsOf(writes, end, earlier);

  expect(after(screen([0], { title: ['first'] }))).toEqual([]);
  expect(after(screen([0, 1], { title: ['first'] }))).toEqual(['lost value']);
  expect(after(screen([0, 1], { title: ['first'], visits: ['2'] }))).toEqual(['stray value', 'lost value']);
  expect(after(screen([1], { visits: ['1'] }))).toEqual(['effect before cause']);
  expect(after({ ...screen([0], { title: ['first'] }), known: new Set([1]) })).toEqual(['write goes back']);
});

describe('a queued write that shows without a cause', () => {
  const cause = write(1, [0], { ...title('cause'), document: 'topics/other' });
  const end = screen([0, 1, 2], { title: ['newer'] });
  const asksFor = (name: string) => name === document;

  it.each<[string, 'device' | 'server', string | undefined, number, number[], boolean]>([
    ['on its own device, whose sync is behind the answer', 'server', 'ann', 100, [0, 1], false],
    ['on its own device, which had the cause', 'device', 'ann', 100, [0, 1], true],
    ['at a replica that has waited in vain for the answer', 'server', undefined, 5_000, [0], false],
    ['at a replica that has not waited for the answer', 'server', undefined, 4_999, [0], true],
    ['at a replica that has only waited for the version of the device', 'device', undefined, 5_000, [0], true],
    ['on another device, although its replica had the cause', 'server', 'bob', 5_000, [0, 1], true],
  ])('is judged %s', (_, source, reader, delay, receipts, isFault) => {
    const shown = { ...screen([0, 1], { title: ['first'] }), device: source === 'device' ? 'ann' : undefined };
    const sight: Sight = { views: [{ screen: shown, isLatest: true }], contactAt: 90_000 };
    const queued = { before: sight, after: sight, lineResetTimes: undefined };
    const arrivals = [{ at: newer.at + delay, receipts: new Set(receipts) }];
    const effect = { ...newer, device: 'ann', arrivals, queued };
    const early = { ...screen([0, 2], { title: ['newer'] }), device: reader, isSettled: false, asksFor };

    expect(faultsOf([first, cause, effect], { ...end, asksFor }, early)).toEqual(
      isFault ? ['effect before cause'] : [],
    );
  });
});

it('notices a ward that somebody reads without a post there', () => {
  const end = screen([0], { title: ['East'] }, 'wards/w');
  const writes = [write(0, [], { ...title('East'), document: 'wards/w' })];

  expect(faultsOf(writes, end, { ...end, user: 'eve' })).toEqual(['leak']);
});

it.each([
  ['the device that added it, and never had its row', 'ann', undefined, []],
  ['the device that added it, and had its row', 'ann', 'ann', ['erased value']],
  ['another device', 'bob', undefined, ['erased value']],
  ['a server', undefined, undefined, ['erased value']],
])('judges an erased file on %s', (_, user, device, faults) => {
  const journal = new Journal();
  const photo: Change = { kind: 'set', document, field: 'photo', value: 'face' };
  journal.writes.push(write(0, [], photo), { ...write(1, [0], { kind: 'erase', document }), form: 'erasure' });
  journal.addersByFile.set('face', 'ann');
  journal.screens.push({ ...screen([0], { photo: ['face'] }), device });
  journal.holdings.push({ place: 'a storage', user, values: new Set(['face']) });

  const end = new State(new Past(journal), screen([0, 1], {}));

  expect([...keptAfterErasure(end)].map(({ kind }) => kind)).toEqual(faults);
});

it('holds `cancel()` to its answer', () => {
  const stored = screen([0, 1], { title: ['older'] });
  const dropped = screen([0], { title: ['first'] });

  expect(faultsOf([first, { ...older, cancellation: 'done' }], dropped)).toEqual([]);
  expect(faultsOf([first, { ...older, cancellation: 'done' }], stored)).toEqual(['cancelled write counts']);
  expect(faultsOf([first, { ...older, cancellation: 'too late' }], dropped)).toEqual(['lost write']);
});

it.each([
  [[0, 3], []],
  [[0], ['torn library']],
])('judges an answer that names edition 3, and has the leaflets of %j', (editions, faults) => {
  const journal = new Journal();
  const titles = new Set(leafletsOf(new Set(editions)).flatMap((leaflet) => (leaflet.isLocked ? [] : leaflet.title)));
  journal.shelves.push({ reader: 'ann', at: 0, count: 3, editions: new Set([0, 3]), titles });

  expect([...judgeShelves(journal)].map(({ kind }) => kind)).toEqual(faults);
});

it.each([
  [['receipts/1'], []],
  [[], ['silent loss']],
  [['receipts/0', 'receipts/1'], ['false loss']],
])('judges a device that lists %j after a restore has lost write 1', (listed, faults) => {
  const journal = new Journal();
  const kept = new Set([0]);
  journal.writes.push(first, older);
  journal.screens.push({ ...screen([0, 1], {}), device: 'ann' });
  journal.restores.push({ at: 120_000, kept });
  journal.losses.push({ device: 'ann', isAtSpoke: false, documents: new Set(listed), values: new Set() });

  expect([...judgeLosses(new Past(journal), kept)].map(({ kind }) => kind)).toEqual(faults);
});

it.each([
  ['the spoke', [0, 1], maybe],
  ['the hub', [0, 1], no],
  ['the spoke', [0], no],
])('judges a value that a restore has lost, after an undo at %s of a write that had seen %j', (place, seen, truth) => {
  const journal = new Journal();
  const isAtSpoke = place === 'the spoke';
  const undos = [{ at: 150_000, isAtSpoke, outcome: 'accepted' as const }];
  journal.writes.push(first, older, { ...write(2, seen, title('mistake')), isAtSpoke, undos });
  journal.restores.push({ at: 180_000, kept: new Set([0]) });

  expect(new State(new Past(journal), screen([0], {})).has(document, 'title', 'older')).toBe(truth);
});

it('denies a fee to an answer that is later than the loss of the role, and to the list of lost rows', () => {
  const journal = new Journal();
  const fee: Change = { kind: 'set', document: 'wards/w', field: 'fee', value: 'high' };
  const post: Change = { kind: 'set', document: 'posts/w-ann', field: 'parent', value: 'wards/w' };
  journal.writes.push({ ...write(0, [], fee, post), form: 'upsert' }, older);
  journal.roleChanges.push({ user: 'ann', at: 30_000 });
  journal.losses.push({ device: 'ann', isAtSpoke: false, documents: new Set(), values: new Set(['high']) });
  const stateAt = (moment: Partial<Moment>) =>
    new State(new Past(journal), { at: 90_000, receipts: new Set([0]), ...moment });
  const moments = [{}, { receipts: new Set([0, 1]) }, { askedAt: 20_000 }, { askedAt: 40_000 }];

  expect(moments.map((moment) => mayRead(stateAt(moment), 'ann', 'wards/w', 'fee'))).toEqual([maybe, no, maybe, no]);
  expect([...hiddenAmongLosses(stateAt({}))]).toMatchObject([{ kind: 'leak' }]);
});

it('imports nothing from outside its folder', () => {
  const isOfModel = (path: string) => path.startsWith('test/world/model/') && !path.endsWith('.test.ts');
  const imports = projectFiles()
    .filter(({ path }) => isOfModel(path))
    .map(importsOf);

  expect(imports).not.toEqual([]);
  expect(imports.flatMap(({ files, packages }) => [...files, ...packages]).filter((path) => !isOfModel(path))).toEqual(
    [],
  );
});
