/** Runs a schedule in a new world, and has the model judge it. */

import { syncLimits } from '../../../common/limits/devices.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { judge } from '../model/judge.ts';
import { World } from '../world.ts';
import { end } from './ending.ts';
import { Operator } from './operator.ts';
import { People } from './people.ts';
import { editOut, pry } from './prying.ts';
import { Recorder } from './recorder.ts';
import { earlyAnswersIn, type Outcome } from './shrink.ts';
import { Stage } from './stage.ts';
import type { Hardship, Schedule, Step } from './steps.ts';
import { checkStorage } from './storage-check.ts';
import { inWords, kindsOf } from './story.ts';

/** After this time, the next step begins while a person still waits for an answer. */
const patienceMilliseconds = 4_000;
const longestMilliseconds = 60 * 60_000;

/** hub-and-spokes.md: "The log reports each cause once". These causes are the outages that the steps bring about. */
const outageOfLink = /(?:cut off from its site|loaded its state anew|Redis: .*); this spoke keeps trying$/;

function withTinyEvents(): Disposable {
  const usual = { ...syncLimits };
  Object.assign(syncLimits, { pageRows: 2, eventBytes: 1 });
  return { [Symbol.dispose]: () => void Object.assign(syncLimits, usual) };
}

/** @returns false, or a promise of it, if the step had no effect */
function take(step: Step, stage: Stage, people: People, operator: Operator): unknown {
  switch (step.kind) {
    case 'write':
      return people.write(step.by, step.edit, step.number);
    case 'undo':
      return people.undo(step.by, step.write);
    case 'read':
      return people.read(step.by, step.document);
    case 'line':
      return operator.changeLine(step.of, step.state);
    case 'server':
      return operator.changeServer(step.server, step.event);
    case 'tab':
      return stage.seat(step.device).changeTabs(step.event);
    case 'route':
      return stage.seat(step.device).uplink.leadTo(step.to.map((name) => stage.server(name)));
    case 'clock':
      return stage.seat(step.device).setClock(step.hoursAhead, stage.world.now);
    case 'scope':
      return stage.seat(step.device).toggleScope(step.scope);
    case 'scroll':
      return stage.seat(step.device).front.watchList('scrolled');
    case 'dismiss':
      return stage.seat(step.device).dismiss();
    case 'autoSync':
    case 'verdicts':
      return true;
    case 'open':
      return stage.seat(step.device).front.openPage(step.document, step.page);
    case 'leave':
      return stage.seat(step.device).front.leavePage();
    case 'form':
      return stage.seat(step.device).front.openForm();
    case 'deploy':
      return operator.deploy('migrate');
    case 'migrate':
      return operator.migrate();
    case 'edit out':
      return editOut(stage);
    case 'remove field':
      return operator.deploy('no reset code');
    case 'pry':
      return pry(stage, step.by);
    case 'backup':
      return operator.backUp();
    case 'restore':
      return operator.restore();
    case 'storage fails':
      return stage.seat(step.device).breakStorage(step);
    case 'storage heals':
      return stage.seat(step.device).outages.heal();
    case 'lost answer':
      return stage.recorder.atFirstArrival.set(step.write, () => stage.seat(step.device).device.line.reset());
    case 'storage check':
      return checkStorage(stage, people, operator, step.device, step.number);
    default:
      return impose(step, stage, operator);
  }
}

function impose(step: Hardship, stage: Stage, operator: Operator): unknown {
  if (step.kind === 'publish') return operator.publish(step.edition);
  if (step.kind === 'release') return operator.deploy(step.change);
  const seat = stage.seat(step.device);
  switch (step.kind) {
    case 'crawl':
      return seat.uplink.crawl();
    case 'dead spot':
      return !seat.device.line.isCut && void seat.device.line.deadSpot(step.seconds * 1_000);
    case 'proxy':
      return seat.uplink.changeProxy(step.proxy);
    case 'firewall':
      stage.recorder.journal.blocked.add(step.write);
      return seat.uplink.block(step.write, step.answer);
    case 'cancel':
      return seat.cancel(step.place);
    case 'install':
      return seat.install(step.hasStreams);
    case 'shelves':
      return seat.syncShelves(step.count);
    case 'load':
      return step.until === 'is under way' ? seat.beginLoad() : seat.endLoad();
    case 'role':
      return stage.toggleRole(step.device);
    case 'new replica':
      return operator.addReplicaFor(step.device);
  }
}

/** @param effects gets the kinds of the steps that take effect */
async function play(world: World, recorder: Recorder, steps: readonly Step[], effects: string[]): Promise<void> {
  const stage = await Stage.open(world, recorder, steps);
  const people = new People(stage);
  const operator = new Operator(stage);
  for (const step of steps) {
    recorder.when = `at step ${step.number}`;
    recorder.note('step', () => inWords(step));
    const taken = Promise.resolve(take(step, stage, people, operator)).then(
      (result) => result !== false && effects.push(...kindsOf(step)),
      (error) => recorder.fault('failed step', `step ${step.number} throws ${error}`),
    );
    if (step.kind === 'write' && !step.by.server && step.killAfterMilliseconds !== undefined) {
      await world.pass(step.killAfterMilliseconds);
      await stage.seat(step.by.user).changeTabs('loses all tabs');
    } else if ('by' in step || ['migrate', 'publish', 'cancel'].includes(step.kind))
      await Promise.race([taken, world.pass(patienceMilliseconds)]);
    else await taken;
    await world.pass(step.pauseMilliseconds);
  }
  const last = await end(stage, operator);
  recorder.faults.push(...judge(recorder.journal, last));
  for (const { queued, outcome, refusal, mayBeFromMemory } of recorder.journal.writes) {
    if (queued && outcome === 'accepted' && refusal) effects.push('refusal of a queued write');
    if (mayBeFromMemory) effects.push(`write without storage: ${outcome}`);
  }
  for (const { documents } of recorder.journal.losses) if (documents.size > 0) effects.push('lost rows on a device');
}

export async function runSchedule(schedule: Schedule, isTraced = false): Promise<Outcome> {
  const { seed, hasTinyEvents, hasLateChunks, steps } = schedule;
  // The steps bring about outages. Any other logged error becomes a fault of the outcome below.
  allowAnswer(503, '/');
  allowLoggedError('');
  using _ = hasTinyEvents ? withTinyEvents() : undefined;
  await using world = await World.open({ seed, isTraced, hasLateChunks });
  const recorder = new Recorder(world);
  const effects: string[] = [];
  await world
    .within(longestMilliseconds, play(world, recorder, steps, effects))
    .catch((error) => recorder.fault('failed step', String(error)));
  effects.push(...earlyAnswersIn(world));
  // watching-links.md: a spoke pauses if a restored hub lacks writes.
  const isPause = (text: string) => effects.includes('restore') && text.includes('the hub lacks writes');
  const logged = world.errors
    .filter((text) => !outageOfLink.test(text) && !isPause(text))
    .map((text) => ({ kind: 'logged error', text }));
  const faults = [...recorder.faults, ...logged];
  return { faults, effects, answers: recorder.journal.screens.length, trace: [...world.trace.lines] };
}
