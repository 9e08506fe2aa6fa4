/** Runs a schedule of navigation in a new world, on a device with `autoSync` and no declared scope. */
import { chunksOptionOf, earlyAnswersIn, type Failure, type Outcome } from '../schedules/shrink.ts';
import { storageOptionOf } from '../storage/draw.ts';
import { World } from '../world.ts';
import { chatApp, ids, messageOf, personOf } from './app.ts';
import { Backend } from './backend.ts';
import { type Edit, type Navigation, type Step, shownMark } from './draw.ts';
import { Judge, type Version } from './judge.ts';
import { cursorMark } from './screens.ts';
import { messagesIn, User } from './user.ts';

interface Stage {
  readonly navigation: Navigation;
  readonly world: World;
  readonly backend: Backend;
  readonly user: User;
  readonly judge: Judge;
  /** All that the schedule visits. */
  readonly screens: ReadonlySet<string>;
}

const quietMilliseconds = 10_000;
/** Outlasts a client's patience with a silent connection or storage, and its next pause. */
const patienceMilliseconds = 60_000;
const stepMilliseconds = 30 * 60_000;

const lastEdit: Edit = { field: `reply(to: ${shownMark}, rank: 99)`, place: 0 };

async function versionOf({ backend, screens }: Stage): Promise<Version> {
  const version = new Map<string, unknown>();
  for (const screen of screens) version.set(screen, await backend.read(screen));
  return version;
}

function expectCurrent({ user, judge }: Stage): void {
  for (const { screen, result } of user.mounted) {
    if (result) judge.expectCurrent({ screen, result });
    else judge.fault('no answer', `${screen} is still empty`);
  }
  for (const { kind, text } of user.outages.wrongStatuses()) judge.fault(kind, text);
  for (const number of user.unanswered) judge.fault('no verdict', `write ${number} has no result`);
}

/** Changes most screens, so that only a live watch is current. */
async function renameAll(stage: Stage, number: number): Promise<void> {
  const { world, backend } = stage;
  const random = world.randomOf(`check ${number}`);
  await changeSite(stage, backend.upsert({ people: ids.people.map((id) => personOf(id, number)) }));
  await changeSite(stage, backend.upsert({ messages: ids.messages.map((id) => messageOf(id, number, random)) }));
}

/** On a working network, a write gets the server's verdict and all screens are current, whatever the storage does. */
async function checkStorage(stage: Stage, number: number): Promise<void> {
  const { world, backend, user, judge } = stage;
  user.device.goOnline();
  await world.pass(patienceMilliseconds);
  await renameAll(stage, number);
  // The first write may be stored just before the storage hangs, and then rightly stays queued.
  const numbers = [number, 10_000 + number];
  for (const probe of numbers) {
    void user.probe(probe);
    await world.pass(patienceMilliseconds / 2);
  }
  const outcomes = numbers.map((probe) => user.writes.get(probe));
  const isCommitted = (await backend.receipts()).includes(10_000 + number);
  if (!isCommitted || outcomes.some((outcome) => outcome !== 'accepted'))
    judge.fault('no verdict', `the writes of the check are ${outcomes}, and the last is committed: ${isCommitted}`);
  judge.addVersion(await versionOf(stage));
  expectCurrent(stage);
  const screen = user.visitedInOutage.at(-1);
  if (screen) judge.expectCurrent(await world.within(patienceMilliseconds, user.read(screen)));
}

/** A `preload` that resolves is a promise, even if the device loses its tabs and its network in the next moment. */
async function depart({ world, user, judge }: Stage, screen: string): Promise<boolean> {
  user.device.goOnline();
  const isPreloaded = await Promise.race([user.preload(screen), world.pass(patienceMilliseconds)]);
  user.device.goOffline();
  user.crash();
  user.healStorage();
  if (isPreloaded) judge.expectPreloaded(await user.read(screen));
  // Whatever else the device has stored in part must not show as empty.
  for (const other of new Set([screen, ...user.visitedInOutage.splice(0)])) await user.read(other);
  return Boolean(isPreloaded);
}

/** Mends the line and the storage, lets the device catch up, and judges all since the last rest. */
async function rest(stage: Stage): Promise<void> {
  const { world, backend, user, judge, navigation } = stage;
  user.device.goOnline();
  user.healStorage();
  await world.pass(Math.max(0, user.calmAt - world.now));
  await world.settled(quietMilliseconds);
  await user.dismiss();
  judge.rest(await versionOf(stage));
  expectCurrent(stage);
  for (const { screen, result } of user.mounted) {
    if (result && !navigation.budget.bytes) judge.expectFromDevice({ screen, result });
    // A screen that was mounted during an outage must be stored by now.
    if (!user.visited.has(screen)) user.visited.set(screen, 0);
  }
  judge.checkStorage(
    await user.device.storage.read(''),
    await backend.readAll(),
    navigation.budget,
    user.mounted.length,
  );
  await user.client.synced();
  judge.checkWrites(user.writes, await backend.receipts());
}

/** The screens that fit the budget for certain. */
async function keptScreens({ user, navigation: { budget } }: Stage): Promise<readonly string[]> {
  const mounted = user.mounted.map(({ screen }) => screen);
  if (budget.queries) return mounted;
  if (!budget.bytes) return [...user.visited.keys()];
  const [front] = mounted;
  return front && (await user.preload(front)) ? [front] : [];
}

/** The device restarts offline, opens its screens, takes edits, restarts again, and returns. */
async function fly(stage: Stage, edits: readonly Edit[], step: number): Promise<void> {
  const { user, judge } = stage;
  await rest(stage);
  const screens = await keptScreens(stage);
  const reopen = () => {
    user.restart();
    return Promise.all(screens.map((screen) => user.read(screen)));
  };
  user.device.goOffline();
  const before = await reopen();
  for (const answer of before) judge.expectOpen(answer);
  const numbers = edits.map((_, place) => 1_000 * (place + 1) + step);
  let shown = before;
  for (const [place, edit] of edits.entries()) {
    const messages = messagesIn(shown.filter(({ result }) => !result.extensions.stale));
    const written = await user.write(edit, numbers[place] ?? 0, messages);
    if (written?.errors) judge.fault('no edit offline', `${edit.field} gets ${JSON.stringify(written)}`);
    shown = await reopen();
  }
  await rest(stage);
  // The site may refuse a reference to a removed person.
  if (numbers.every((number) => user.writes.get(number) !== 'failed'))
    for (const answer of shown) judge.expectForeseen(answer);
}

async function changeSite(stage: Stage, change: Promise<unknown>): Promise<unknown> {
  const hasEffect = await change;
  stage.user.device.token = stage.backend.token;
  stage.judge.addVersion(await versionOf(stage));
  return hasEffect;
}

/** @returns false if the step had no effect */
async function take(step: Step, stage: Stage): Promise<unknown> {
  const { backend, user } = stage;
  switch (step.kind) {
    case 'visit':
      for (const [place, screen] of step.screens.entries()) {
        if (place > 0) await stage.world.pass(step.pauseMilliseconds);
        user.visit(screen, step.way);
      }
      return true;
    case 'write':
      await Promise.race([user.write(step.edit, step.number), stage.world.pass(4_000)]);
      return user.writes.get(step.number) === 'accepted';
    case 'evict':
      return user.evict(step.place);
    case 'line':
      return user.changeLine(step.event);
    case 'tab':
      return user.changeTabs(step.event);
    case 'upsert':
      return changeSite(stage, backend.upsert(step.documents));
    case 'remove':
    case 'erase': {
      const field = `${step.kind}(collection: "${step.collection}", id: "${step.id}")`;
      return changeSite(stage, backend.write(`mutation { ${field} { __typename } }`));
    }
    case 'rules':
      return changeSite(stage, backend.site.deploy({ collections: chatApp(step.leastRank) }));
    case 'role':
      await changeSite(stage, backend.toggleRole());
      // An open socket keeps the rights of its token.
      user.device.line.reset();
      return true;
    case 'crash':
      backend.site.at(step.replica).kill();
      return backend.site.at(step.replica).start();
    case 'storage fails':
      return user.breakStorage(step);
    case 'storage heals':
      return user.healStorage();
    case 'storage check':
      return checkStorage(stage, step.number);
    case 'departure':
      return depart(stage, step.screen);
    case 'rest':
      return rest(stage);
    case 'flight':
      return fly(stage, step.edits, step.number);
  }
}

function screensOf(step: Step): readonly string[] {
  if (step.kind === 'departure') return [step.screen];
  return step.kind === 'visit' ? step.screens : [];
}

async function play(world: World, navigation: Navigation, judge: Judge, effects: string[]): Promise<void> {
  const backend = await Backend.open(world);
  const cursor = JSON.stringify(await backend.cursor());
  const filled = (screen: string) => screen.replace(cursorMark, cursor);
  const withCursor = (step: Step): Step => {
    if (step.kind === 'departure') return { ...step, screen: filled(step.screen) };
    return step.kind === 'visit' ? { ...step, screens: step.screens.map(filled) } : step;
  };
  const steps = navigation.steps.map(withCursor);
  const screens = new Set(steps.flatMap(screensOf));
  const server = world.openProxy(backend.site.replicas);
  const device = await world.openDevice({ name: 'device', token: backend.token, server });
  const stage = { navigation, world, backend, judge, screens, user: new User(device, navigation.budget, judge) };
  judge.addVersion(await versionOf(stage));
  steps.push({ kind: 'flight', edits: [lastEdit], number: 0, pauseMilliseconds: 0 });
  for (const step of steps) {
    if (judge.faults.length > 0) return;
    judge.when = step.number > 0 ? `at step ${step.number}` : 'in the last flight';
    world.trace.add('step', () => `* ${inWords(step)}`);
    if ((await world.within(stepMilliseconds, take(step, stage))) !== false) effects.push(step.kind);
    await world.pass(step.pauseMilliseconds);
  }
}

export async function runNavigation(navigation: Navigation, isTraced = false): Promise<Outcome> {
  const { seed, hasLateChunks } = navigation;
  await using world = await World.open({ seed, isTraced, hasLateChunks });
  const judge = new Judge();
  const effects: string[] = [];
  await play(world, navigation, judge, effects).catch((error) => judge.fault('failed step', String(error)));
  effects.push(...earlyAnswersIn(world));
  for (const error of world.errors) judge.fault('logged error', error);
  return { faults: judge.faults, effects, answers: judge.compared, trace: [...world.trace.lines] };
}

function inWords({ number, kind, pauseMilliseconds, ...details }: Step): string {
  const texts = Object.values(details).map((one) =>
    typeof one === 'string' ? one : JSON.stringify(one).slice(0, 300),
  );
  return `${number}. ${[kind, ...texts].join(' ')}; ${pauseMilliseconds} ms pass`;
}

export function reportNavigation({ schedule, fault }: Failure<Navigation>): string {
  const { seed, budget, steps } = schedule;
  return [
    `Seed ${seed} fails (${fault.kind}) with the budget ${JSON.stringify(budget)}: ${fault.text}`,
    ...steps.map((step) => `  ${inWords(step)}`),
    `Replay: npm run simulate:world -- --navigation ${chunksOptionOf(schedule)}${storageOptionOf(steps)}--seed ${seed} --steps ${steps.map(({ number }) => number).join() || 0}`,
  ].join('\n');
}
