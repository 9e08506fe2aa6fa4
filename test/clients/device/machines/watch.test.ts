import { describe, expect, test } from 'vitest';
import { requestOf } from '../../../../clients/client/api/requests.ts';
import type { Result } from '../../../../clients/client/api/types.ts';
import { step } from '../../../../clients/client/machines/machine.ts';
import { type Policy, policyOf } from '../../../../clients/client/watches/policy.ts';
import {
  type Context,
  initialState,
  needsTask,
  type Phase,
  type Reason,
  type RunCause,
  type WatchEffect,
  type WatchEvent,
  type WatchState,
} from '../../../../clients/client/watches/states.ts';
import { transition } from '../../../../clients/client/watches/transitions.ts';
import type { Uncovered } from '../../../../clients/device/engine-types.ts';
import { ServerAnswer } from '../../../../clients/device/values/server-answer.ts';
import { ignoring, type Samples, testEachPair } from './pairs.ts';

const request = requestOf('{ n }', {});
const withAutoSync = { allowsPartial: false, strictNonNull: false, budget: {} };
const online: Context = {
  policy: policyOf(request, withAutoSync),
  isConnected: true,
  hasPendingWrites: false,
  isFirstCatchUpDue: false,
  deviceVersion: undefined,
  storageErrors: undefined,
  isStorageHanging: false,
};

const causality = { token: 'token' };
const errorsOf = (code: string) => [{ message: code, extensions: { code } }];
const ofDevice = (n: number): Result => ({ data: { n }, extensions: { source: 'device' } });
const ofServer = (n: number): Result => ({ data: { n }, extensions: { source: 'server', causality } });
const answerWith = (n: number) => new ServerAnswer(ofServer(n), request);
const two = answerWith(2);
const four = answerWith(4);
const notSynced: Uncovered = { kind: 'uncovered', offline: { errors: errorsOf('NOT_SYNCED') } };
const growths = [{ scope: { collection: 'cards' }, size: 20 }];
const shortWindow: Uncovered = { ...notSynced, growths };

const off = { kind: 'off' } as const;
const running = { kind: 'running' } as const;
const covers = { kind: 'covers' } as const;
const lacks = { kind: 'lacks', uncovered: notSynced, values: undefined } as const;
const empty = { kind: 'empty' } as const;
const shown = (result: Result, answer?: ServerAnswer) => ({ kind: 'shown', result, holes: [], answer }) as const;

type Shared = Partial<Omit<WatchState, 'kind'>>;

const at = <const Given extends Phase>(phase: Given, shared: Shared) => ({
  ...initialState(false),
  ...phase,
  ...shared,
});

const asking = { kind: 'askingServer' } as const;
const unreachable = { kind: 'serverUnreachable', refusal: undefined } as const;
const live = (answer: ServerAnswer) => ({ kind: 'live', answer }) as const;
const reconnecting = { kind: 'reconnecting', answer: two } as const;
const onDevice = { kind: 'onDevice' } as const;
const served = shown(ofServer(2), two);

const events = {
  started: { kind: 'started' },
  continued: { kind: 'continued', answer: two },
  deviceAnswered: { kind: 'deviceAnswered', result: { data: { n: 3 } }, cause: 'sync' },
  deviceLacks: { kind: 'deviceLacks', uncovered: notSynced, values: undefined, cause: 'sync' },
  deviceScanning: { kind: 'deviceScanning' },
  growthEnded: { kind: 'growthEnded', hasGrown: false },
  rowsOverdue: { kind: 'rowsOverdue' },
  serverAnswered: { kind: 'serverAnswered', answer: four, isUserCertain: true, repeatsDevice: false },
  serverFailed: { kind: 'serverFailed', refusal: undefined },
  serverInterrupted: { kind: 'serverInterrupted' },
  serverEnded: { kind: 'serverEnded' },
  userChecked: { kind: 'userChecked' },
  writesArrived: { kind: 'writesArrived' },
  holdExpired: { kind: 'holdExpired' },
  catchUpEnded: { kind: 'catchUpEnded' },
  storageBypassed: { kind: 'storageBypassed' },
  storageRestored: { kind: 'storageRestored' },
  deviceCaughtUp: { kind: 'deviceCaughtUp', token: 'token', isExact: false },
  userWrote: { kind: 'userWrote' },
  stop: { kind: 'stop' },
} satisfies Samples<WatchEvent>;

const uncertain = { ...events.serverAnswered, isUserCertain: false };
const checking = { kind: 'checkingUser', before: asking, held: [uncertain] } as const;

const states = {
  new: at({ kind: 'starting' }, {}),
  newWithoutStorage: at({ kind: 'starting' }, { storage: 'bypassed' }),
  starting: at({ kind: 'starting' }, { device: running }),
  onDevice: at(onDevice, { device: covers, screen: shown(ofDevice(1)) }),
  onDeviceHeld: at(onDevice, { device: covers, screen: { ...shown(ofDevice(1)), kind: 'held' } }),
  growingWindows: at({ kind: 'growingWindows', wasOnDevice: false }, { device: lacks, growthRound: 1 }),
  awaitingRows: at({ kind: 'awaitingRows' }, { device: lacks, screen: shown(ofDevice(1)) }),
  askingServer: at(asking, { device: lacks }),
  askingWithoutStorage: at(asking, { device: covers, screen: shown(ofDevice(1)), storage: 'bypassed' }),
  serverUnreachable: at(unreachable, { device: lacks, screen: shown(ofDevice(1)) }),
  checkingUser: at(checking, { device: lacks }),
  live: at(live(two), { device: lacks, screen: served }),
  liveWithoutStorage: at(live(two), { screen: served, storage: 'bypassed' }),
  liveRecovering: at(live(two), { screen: served, storage: 'recovering' }),
  liveBehindWrites: at(
    { kind: 'liveBehindWrites', answer: two },
    { device: lacks, screen: served, areWritesAhead: true, holdsNewHole: true },
  ),
  reconnecting: at(reconnecting, { device: lacks, screen: served }),
  stopped: at({ kind: 'stopped' }, {}),
} satisfies Samples<WatchState>;

const to = (phase: Phase, shared: Shared, ...effects: WatchEffect[]) =>
  step<WatchState, WatchEffect>(at(phase, shared), ...effects);
const same = (state: WatchState, shared: Shared, ...effects: WatchEffect[]) =>
  step<WatchState, WatchEffect>({ ...state, ...shared }, ...effects);

const show = (result: Result) => ({ kind: 'show', result }) as const;
const withhold = (reason: Reason) => ({ kind: 'withhold', reason }) as const;
const run = (cause: RunCause) => ({ kind: 'runOnDevice', cause }) as const;
const askServer = { kind: 'askServer' } as const;
const end = { kind: 'end' } as const;
const keepValues = { kind: 'keepValues', answer: two } as const;
const noteSeen = { kind: 'noteSeen', answer: four } as const;
const bypassed = { storage: 'bypassed' } as const;
const notSyncedResult: Result = { errors: errorsOf('NOT_SYNCED'), extensions: { source: 'device' } };

/** Each row lists the events that have an outcome in its state. All others must be ignored. */
const only = <Row extends object>(row: Row) => ({
  ...ignoring(...(Object.keys(events) as (keyof typeof events)[])),
  stop: to({ kind: 'stopped' }, {}),
  ...row,
});

const deviceTakesOver = (answer?: ServerAnswer, shared: Shared = {}) =>
  to(onDevice, { device: covers, screen: shown(ofDevice(3), answer), ...shared }, show(ofDevice(3)));
const serverAnswersAlone = (shared: Shared) =>
  to(live(four), { screen: shown(ofServer(4), four), ...shared }, noteSeen, show(ofServer(4)));

testEachPair({
  folder: 'watches',
  transition: (state: WatchState, event: WatchEvent) => transition(state, event, online),
  states,
  events,
  expected: {
    new: only({
      continued: to(reconnecting, { screen: served, ...bypassed }, askServer),
      started: same(states.new, { device: running }, run('start')),
      storageBypassed: to(asking, bypassed, askServer),
    }),
    newWithoutStorage: only({
      continued: to(reconnecting, { screen: served, ...bypassed }, askServer),
      started: to(asking, bypassed, askServer),
      storageBypassed: to(asking, bypassed, askServer),
      storageRestored: same(states.new, { device: running }, run('start')),
    }),
    starting: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: to(asking, { device: lacks }, askServer, withhold('noData')),
      storageBypassed: to(asking, { device: running, ...bypassed }, askServer),
    }),
    onDevice: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.awaitingRows, {}, { kind: 'awaitRows' }, withhold('noData')),
      storageBypassed: same(states.askingWithoutStorage, {}, askServer),
    }),
    onDeviceHeld: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(
        states.awaitingRows,
        { screen: states.onDeviceHeld.screen },
        { kind: 'awaitRows' },
        withhold('noData'),
      ),
      catchUpEnded: same(states.onDevice, {}, show(ofDevice(1))),
      storageBypassed: to(asking, { screen: empty, device: off, ...bypassed }, askServer),
    }),
    growingWindows: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.growingWindows, {}, withhold('noData')),
      growthEnded: to(asking, { device: lacks }, askServer),
      storageBypassed: to(asking, { device: lacks, ...bypassed }, askServer),
    }),
    awaitingRows: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.awaitingRows, {}, withhold('noData')),
      rowsOverdue: to(asking, { device: lacks, screen: shown(ofDevice(1)) }, askServer),
      storageBypassed: to(asking, { device: lacks, screen: shown(ofDevice(1)), ...bypassed }, askServer),
    }),
    askingServer: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.askingServer, {}, withhold('noData')),
      serverAnswered: to(live(four), { device: running }, run('start')),
      serverFailed: to(unreachable, { device: running }, run('serverFailure')),
      serverEnded: same(states.askingServer, {}, end),
      storageBypassed: same(states.askingServer, bypassed),
    }),
    askingWithoutStorage: only({
      deviceAnswered: same(states.askingWithoutStorage, { device: running }, withhold('storageBypassed')),
      deviceLacks: same(states.askingWithoutStorage, { device: running }, withhold('storageBypassed')),
      serverAnswered: serverAnswersAlone(bypassed),
      serverFailed: to(unreachable, { device: covers, screen: shown(ofDevice(1)), ...bypassed }),
      serverEnded: same(states.askingWithoutStorage, {}, end),
      storageBypassed: same(states.askingWithoutStorage, {}),
      storageRestored: same(states.onDevice, {}),
    }),
    serverUnreachable: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.serverUnreachable, { screen: shown(notSyncedResult) }, show(notSyncedResult)),
      serverAnswered: to(live(four), { device: running, screen: shown(ofDevice(1)) }, run('start')),
      serverEnded: same(states.serverUnreachable, {}, end),
      storageBypassed: same(states.serverUnreachable, { device: running, ...bypassed }, run('serverFailure')),
    }),
    checkingUser: only({
      deviceAnswered: deviceTakesOver(),
      deviceLacks: same(states.checkingUser, {}, withhold('noData')),
      serverAnswered: to(
        { ...checking, held: [uncertain, events.serverAnswered] },
        { device: lacks },
        withhold('userUncertain'),
      ),
      serverInterrupted: to(
        { ...checking, held: [uncertain, events.serverInterrupted] },
        { device: lacks },
        withhold('userUncertain'),
      ),
      serverEnded: to(
        { ...checking, held: [uncertain, events.serverEnded] },
        { device: lacks },
        withhold('userUncertain'),
      ),
      userChecked: same(states.askingServer, {}),
      storageBypassed: same(states.checkingUser, bypassed),
    }),
    live: only({
      deviceAnswered: deviceTakesOver(two),
      deviceLacks: same(states.live, {}, keepValues, withhold('unchanged')),
      deviceScanning: same(states.live, {}, withhold('unchanged')),
      serverAnswered: to(live(four), { device: running, screen: served }, run('start')),
      serverInterrupted: same(states.reconnecting, {}),
      serverEnded: same(states.live, {}, end),
      storageBypassed: same(states.liveWithoutStorage, {}, withhold('unchanged')),
    }),
    liveWithoutStorage: only({
      serverAnswered: serverAnswersAlone(bypassed),
      serverInterrupted: to(reconnecting, { device: running, screen: served, ...bypassed }, run('start')),
      serverEnded: same(states.liveWithoutStorage, {}, end),
      storageBypassed: same(states.liveWithoutStorage, {}, withhold('unchanged')),
      storageRestored: same(states.liveRecovering, {}, { kind: 'catchUpWithServer', token: 'token' }),
    }),
    liveRecovering: only({
      userWrote: to(live(two), { device: running, screen: served }, run('start')),
      serverAnswered: serverAnswersAlone({ storage: 'recovering' }),
      serverInterrupted: to(reconnecting, { device: running, screen: served, storage: 'recovering' }, run('start')),
      serverEnded: same(states.liveRecovering, {}, end),
      storageBypassed: same(states.liveWithoutStorage, {}, withhold('unchanged')),
      deviceCaughtUp: same(states.live, { device: running }, run('start')),
    }),
    liveBehindWrites: only({
      deviceAnswered: deviceTakesOver(two, { areWritesAhead: true }),
      deviceLacks: same(states.liveBehindWrites, { holdsNewHole: false }, keepValues, withhold('unchanged')),
      deviceScanning: same(states.liveBehindWrites, { holdsNewHole: false }, withhold('unchanged')),
      serverAnswered: to(
        { kind: 'liveBehindWrites', answer: four },
        { device: running, screen: served, areWritesAhead: true, holdsNewHole: true },
        run('start'),
      ),
      serverInterrupted: same(states.reconnecting, { areWritesAhead: true, holdsNewHole: true }),
      serverEnded: same(states.liveBehindWrites, {}, end),
      writesArrived: same(states.live, {}, withhold('unchanged')),
      holdExpired: same(states.liveBehindWrites, { holdsNewHole: false }, withhold('unchanged')),
      storageBypassed: same(states.liveWithoutStorage, {}, withhold('unchanged')),
    }),
    reconnecting: only({
      deviceAnswered: deviceTakesOver(two),
      deviceLacks: same(states.reconnecting, {}, withhold('noData')),
      serverAnswered: to(live(four), { device: running, screen: served }, run('start')),
      serverEnded: same(states.reconnecting, {}, end),
      storageBypassed: same(states.reconnecting, { device: running, ...bypassed }, run('start')),
    }),
    stopped: only({ stop: 'ignored' as const }),
  },
});

function nameOf(effect: WatchEffect): string {
  if (effect.kind === 'withhold') return `withhold ${effect.reason}`;
  if (effect.kind !== 'show') return effect.kind;
  const { data, errors, extensions } = effect.result;
  return `show ${extensions.source} ${data ? data.n : errors?.[0]?.extensions?.code}`;
}

type Circumstances = Partial<Omit<Context, 'policy'> & Policy>;

/** One line for each event: the next state, and the effects. */
function story(first: WatchState, given: Circumstances, ...told: readonly WatchEvent[]): string[] {
  const context = { ...online, ...given, policy: { ...online.policy, ...given } };
  let state = first;
  return told.map((event) => {
    const next = transition(state, event, context);
    state = next.state;
    return [state.kind, ...next.effects.map(nameOf)].join(', ');
  });
}

type Cause = (WatchEvent & { readonly kind: 'deviceLacks' })['cause'];

/** The device has rows for `n`, and the server's values or holes for the rest. */
function merges(n: number, cause: Cause, ...unfilled: string[]): WatchEvent {
  const merged = { result: { data: { n }, extensions: {} }, unfilled, kept: [] };
  return { ...events.deviceLacks, uncovered: { ...notSynced, merged }, cause };
}

const answers = (n: number | null, cause: Cause = 'sync'): WatchEvent => ({
  kind: 'deviceAnswered',
  result: { data: { n } },
  cause,
});

describe('the first result', () => {
  test('of a fresh query waits for one catch-up, and is then the latest', () => {
    const lines = story(states.starting, { startsWith: 'caughtUpRows' }, answers(1), answers(2), events.catchUpEnded);

    expect(lines).toEqual([
      'onDevice, withhold mayBeOutdated, catchUp',
      'onDevice, withhold mayBeOutdated',
      'onDevice, show device 2',
    ]);
  });

  test('waits for the first catch-up only while it says "not found"', () => {
    const lines = story(states.starting, { isFirstCatchUpDue: true }, answers(null), answers(1), answers(null));

    expect(lines).toEqual([
      'onDevice, withhold mayBeOutdated, catchUp',
      'onDevice, show device 1',
      'onDevice, show device null',
    ]);
  });

  test.each([
    ['rowsAndValues', [], 'show device 1'],
    ['rowsAndValues', ['hole'], 'withhold serverFirst'],
    ['rows', [], 'withhold serverFirst'],
  ] as const)('that starts with %s and has the holes %j: %s', (startsWith, holes, effect) => {
    const lines = story(states.starting, { startsWith }, merges(1, 'start', ...holes));

    expect(lines).toEqual([`askingServer, askServer, ${effect}`]);
  });

  test('of the server waits for a check of the user', () => {
    expect(story(states.askingServer, {}, uncertain)).toEqual(['checkingUser, withhold userUncertain, checkUser']);
  });

  test.each([
    [undefined, undefined, 'device NOT_SYNCED'],
    [undefined, errorsOf('STORAGE_FAILED'), 'device STORAGE_FAILED'],
    [errorsOf('FORBIDDEN'), errorsOf('STORAGE_FAILED'), 'server FORBIDDEN'],
  ])('names the first cause of a failure: %j, %j', (refusal, storageErrors, error) => {
    const lacking = { ...events.deviceLacks, cause: 'serverFailure' } as const;

    const lines = story(states.askingServer, { storageErrors }, { kind: 'serverFailed', refusal }, lacking);

    expect(lines).toEqual(['serverUnreachable, runOnDevice', `serverUnreachable, show ${error}`]);
  });
});

test('a window grows four times before the server is asked', () => {
  const grown = { kind: 'growthEnded', hasGrown: true } as const;

  const lines = story(
    states.starting,
    {},
    { ...events.deviceLacks, uncovered: shortWindow },
    grown,
    grown,
    grown,
    grown,
  );

  expect(lines).toEqual([
    'growingWindows, growWindows, withhold noData',
    ...Array(3).fill('growingWindows, growWindows'),
    'askingServer, askServer',
  ]);
});

describe("the user's write to a query that the server answers", () => {
  const writing = { hasPendingWrites: true };

  test("shows until the server's answer is known to include it", () => {
    expect(story(states.live, writing, merges(5, 'ownWrite'))).toEqual([
      'liveBehindWrites, keepValues, awaitWrites, show device 5',
    ]);
  });

  test.each([
    [false, 'ownWrite', 'show device 5'],
    [false, 'sync', 'withhold newHole, startHold'],
    [true, 'ownWrite', 'withhold newHole, startHold'],
  ] as const)('with a new hole, with awaitsValues %s and caused by %s: %s', (awaitsValues, cause, effects) => {
    const lines = story(states.live, { ...writing, awaitsValues }, merges(5, cause, 'hole'));

    expect(lines).toEqual([`liveBehindWrites, keepValues, awaitWrites, ${effects}`]);
  });

  test('shows with its hole once the hold has expired offline', () => {
    const offline = { ...writing, isConnected: false, awaitsValues: true };

    const lines = story(states.reconnecting, offline, merges(5, 'sync', 'hole'), events.holdExpired);

    expect(lines).toEqual(['reconnecting, withhold newHole, startHold', 'reconnecting, show device 5']);
  });

  test("keeps the server's next answer back while the device scans", () => {
    const lines = story(states.liveBehindWrites, {}, events.serverAnswered, events.deviceScanning);

    expect(lines).toEqual(['liveBehindWrites, runOnDevice', 'liveBehindWrites, withhold lacksOwnWrites']);
  });
});

describe('without a usable storage', () => {
  test.each([
    ['sync', true, 'withhold storageBypassed'],
    ['sync', false, 'show device 5'],
    ['ownWrite', true, 'show device 5'],
  ] as const)(
    'before the first answer of the server, a change by %s (connected: %s): %s',
    (cause, isConnected, effect) => {
      const lines = story(states.onDevice, { isConnected }, events.storageBypassed, answers(5, cause));

      expect(lines).toEqual(['askingServer, askServer', `askingServer, ${effect}`]);
    },
  );

  test.each([
    [{}, 'withhold storageBypassed'],
    [{ hasPendingWrites: true }, 'show device 1'],
    [{ hasPendingWrites: true, isStorageHanging: true }, 'withhold storageBypassed'],
  ])('older rows replace a lost answer only for new writes (%j): %s', (context, effect) => {
    const lines = story(states.liveWithoutStorage, context, events.serverInterrupted, answers(1, 'start'));

    expect(lines).toEqual(['reconnecting, runOnDevice', `reconnecting, ${effect}`]);
  });

  test('the device catches up again if the server has shown a newer result meanwhile', () => {
    const lines = story(states.liveRecovering, {}, { ...events.deviceCaughtUp, token: 'older' });

    expect(lines).toEqual(['live, catchUpWithServer']);
  });
});

describe('a subscription', () => {
  const subscription = { isSubscription: true };

  test('passes on equal events of the server, and runs nothing on the device for them', () => {
    const again = { ...events.serverAnswered, answer: answerWith(4) };

    const lines = story(states.askingServer, subscription, events.serverAnswered, again);

    expect(lines).toEqual(['live, noteSeen, show server 4', 'live, noteSeen, show server 4']);
  });

  test('fails without another run on the device', () => {
    expect(story(states.askingServer, subscription, events.serverFailed)).toEqual([
      'serverUnreachable, show device NOT_SYNCED',
    ]);
  });

  test('drops the first event of each new source if the app has that state', () => {
    const lines = story(
      states.askingWithoutStorage,
      subscription,
      { ...events.serverAnswered, repeatsDevice: true },
      events.storageRestored,
      { ...events.deviceCaughtUp, isExact: true },
      answers(7, 'handover'),
      answers(7),
    );

    expect(lines).toEqual([
      'live, noteSeen, withhold unchanged',
      'live, catchUpWithServer',
      'live, runOnDevice',
      'onDevice, withhold unchanged',
      'onDevice, show device 7',
    ]);
  });

  test('never continues from an event that it has withheld', () => {
    const withheld = at(reconnecting, { device: running, screen: served, ...bypassed });

    const lines = story(withheld, { ...subscription, hasPendingWrites: true }, answers(5, 'ownWrite'));

    expect(lines).toEqual(['reconnecting, runOnDevice']);
  });
});

test("after a recovery, the app gets the device's result, although it has had the same data from the server", () => {
  const standingIn = at(reconnecting, { device: covers, screen: served, storage: 'recovering' });

  const { state, effects } = transition(standingIn, events.deviceCaughtUp, online);
  const next = transition(state, { kind: 'deviceAnswered', result: { data: { n: 2 } }, cause: 'start' }, online);

  expect([...effects, ...next.effects]).toEqual([run('start'), show(ofDevice(2))]);
});

test('each state needs just its own tasks', () => {
  const tasksOf = (state: WatchState) =>
    Object.entries(needsTask)
      .flatMap(([task, needs]) => (needs(state) ? task : []))
      .join(' ');

  expect(Object.fromEntries(Object.entries(states).map(([name, state]) => [name, tasksOf(state)]))).toEqual({
    new: '',
    newWithoutStorage: '',
    starting: 'device',
    onDevice: 'device',
    onDeviceHeld: 'device catchUp',
    growingWindows: 'device growth',
    awaitingRows: 'device rows',
    askingServer: 'device server',
    askingWithoutStorage: 'device server',
    serverUnreachable: 'device server',
    checkingUser: 'device server user',
    live: 'device server',
    liveWithoutStorage: 'server',
    liveRecovering: 'server recovery firstWrite',
    liveBehindWrites: 'device server writes hold',
    reconnecting: 'device server',
    stopped: '',
  });
});

test.each([
  [{}, {}, ['rows', false, false]],
  [{ allowsPartial: true }, {}, ['rows', true, false]],
  [{ allowsPartial: true }, { partial: false }, ['rows', false, false]],
  [{}, { partial: true }, ['rows', true, false]],
  [withAutoSync, { awaitsValues: true }, ['rowsAndValues', false, true]],
  [withAutoSync, { fresh: true }, ['caughtUpRows', false, false]],
])("the policy of the client's %j and the call's %j is %j", (defaults, options, expected) => {
  const plain = { allowsPartial: false, strictNonNull: false, budget: undefined };

  const policy = policyOf(requestOf('{ n }', {}, options), { ...plain, ...defaults });

  expect([policy.startsWith, policy.allowsPartial, policy.awaitsValues]).toEqual(expected);
});
