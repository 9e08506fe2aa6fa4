/** What can happen in a schedule, and how often. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../simulation/random.ts';
import { announceOnline } from '../../adapters/network.ts';
import type { Site } from '../real-site.ts';
import { admit, expel } from '../site.ts';
import { customVote, upsertCard, vote } from '../site-app.ts';
import { firstCardOf, type Judge, type Vote, weightsOf } from './judge.ts';
import type { Seat } from './seat.ts';
import { filters, type Tab } from './tab.ts';

export interface Board {
  readonly board: string;
  readonly card: string;
}

export interface Scene {
  readonly site: Site;
  /** Members come and go at the second. */
  readonly boards: readonly [Board, Board];
  readonly seat: Seat;
  readonly tab: Tab;
  readonly judge: Judge;
  readonly random: Random;
  /** Adds a choice to the step's line in the report. @returns the choice */
  readonly note: <Choice>(choice: Choice) => Choice;
}

const anyCard = ({ tab, boards, random, note }: Scene) =>
  note(random.pick(tab.shown?.cards.nodes.map(({ _id }) => _id) ?? [boards[0].card]));

async function castVote(scene: Scene, kind = scene.random.pick(['yes', 'no', 'maybe'])): Promise<void> {
  const { seat, tab, judge, random, boards, note } = scene;
  const [weight, card] = [note(2 ** judge.votes.size), anyCard(scene)];
  const mayBeRefused = () => kind === 'spoilt' || (seat.wasExpelled && firstCardOf(card) === boards[1].card);
  const cast: Vote = { weight, card, causes: weightsOf(tab.shown?.ballots), mayBeRefused, outcome: 'unknown' };
  judge.votes.set(weight, cast);
  const document = note(random.pick(['generated', 'custom'])) === 'custom' ? customVote : vote;
  const { errors } = await tab.client.execute(document, { card, weight, kind });
  if (!seat.tabs.includes(tab)) return;
  cast.outcome = errors ? 'failed' : 'stored';
  if (errors && !mayBeRefused()) judge.faults.push(`vote ${weight} fails with ${JSON.stringify(errors)}`);
  if (errors) return;
  seat.stored.push(weight);
  tab.known.add(weight);
  const result = tab.results.get(undefined);
  if (result) tab.report(result);
}

function addCard({ tab, boards, random, note }: Scene) {
  const { board, card } = random.pick(boards);
  return tab.client.execute(upsertCard, { card: { _id: note(`${card} ${random.below(1e9)}`), board, column: 'open' } });
}

function moveCard(scene: Scene) {
  const move = `mutation ($id: ID!, $column: String) {
    updateCards(where: { _id: { eq: $id } }, set: { column: $column }) { __typename }
  }`;
  return scene.tab.client.execute(move, {
    id: anyCard(scene),
    column: scene.note(scene.random.pick(['open', 'done'])),
  });
}

async function changeScope({ seat, tab, random, note }: Scene): Promise<void> {
  const filter = random.pick([...filters, ...seat.scopes]);
  const scope = tab.client.sync({ collection: 'receipts', where: note(filter.where) });
  if (note(seat.scopes.delete(filter) ? 'evict' : 'add') === 'evict') return await scope.evict();
  seat.scopes.add(filter);
  for (const each of seat.tabs) if (!each.results.has(filter)) each.watch(filter);
}

async function dismiss({ tab, judge }: Scene): Promise<void> {
  const [refused] = tab.client.status.get().refused;
  if (refused) judge.handedBack.set(Number(refused.variables.weight), refused.error.code);
  await refused?.dismiss();
}

async function kill(scene: Scene): Promise<void> {
  const { seat, random } = scene;
  const tabs = seat.tabs.length;
  if (random.chance(0.5)) void castVote(scene);
  for (let turns = random.below(8); turns > 0; turns -= 1) await nextTurn();
  seat.kill();
  seat.start(tabs);
}

function loseAccess({ site, boards, seat, random, note }: Scene) {
  seat.wasExpelled = true;
  return expel(site.replicas[note(random.pick([0, 1] as const))], boards[1].board, seat.member);
}

function goOnline({ seat, random, note }: Scene): void {
  const replica = note(random.below(2));
  seat.device.goOnline(replica, note(random.chance(0.7) ? replica : 1 - replica));
}

function loseAnswers({ seat, random, note }: Scene): void {
  for (const route of note(random.pick([['http'], ['webSocket'], ['http', 'webSocket']] as const)))
    seat.device[route].loseAnswers();
}

/** Lets the writes of a tab arrive, if they can. */
async function wait({ tab, random }: Scene): Promise<void> {
  announceOnline();
  await sleep(random.below(10));
  for (let left = random.pick([0, 20]); left > 0; left -= 1) {
    const { isConnected, waiting, loading } = tab.client.status.get();
    if (isConnected && waiting === 0 && loading === undefined) return;
    await sleep(2);
  }
}

const weighted: readonly (readonly [number, string, (scene: Scene) => unknown])[] = [
  [28, 'vote', castVote],
  [3, 'spoil a vote', (scene) => castVote(scene, 'spoilt')],
  [3, 'add a card', addCard],
  [5, 'move a card', moveCard],
  [8, 'change a scope', changeScope],
  [1, 'dismiss', dismiss],
  [3, 'go offline', ({ seat }) => seat.device.goOffline()],
  [9, 'go online', goOnline],
  [5, 'lose answers', loseAnswers],
  [4, 'reload', ({ seat, tab }) => seat.reload(tab)],
  [3, 'kill', kill],
  [3, 'lose access', loseAccess],
  [4, 'gain access', ({ site, boards, seat }) => admit(site.replicas[0], boards[1].board, seat.member)],
  [1, 'cut a replica off', ({ site, random, note }) => site.links[note(random.below(2))]?.cut()],
  [2, 'heal the replicas', ({ site }) => site.links.map((link) => link.heal())],
  [24, 'wait', wait],
];

/** Each schedule lacks some rare steps and has many of others, which reaches states that an even mix does not. */
export const mixOfSteps = (random: Random) =>
  weighted.flatMap(([weight, name, take]) => {
    const length = weight > 8 ? weight : weight * random.pick([0, 1, 1, 3]);
    return Array.from({ length }, () => ({ name, take }));
  });
