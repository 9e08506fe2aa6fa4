/** Draws a schedule of navigation from its seed. Any part of its steps is a schedule too. */
import type { AutoSyncBudget } from '../../../clients/client/api/types.ts';
import { Random } from '../../simulation/random.ts';
import {
  type Breakdown,
  defaultStorageMode,
  drawBreakdown,
  lastNumberBeforeStorage,
  storageRandomOf,
} from '../storage/draw.ts';
import { chatOf, ids, memberOf, messageOf, personOf, ranks, someChat } from './app.ts';
import { drawScreen, drawTour } from './screens.ts';

/** The run replaces this word by the id of a message that the user has seen. */
export const shownMark = 'SHOWN';

export interface Edit {
  /** A field of a mutation. */
  readonly field: string;
  /** Picks the message. */
  readonly place: number;
}

const ways = ['watch', 'watch', 'watch', 'partial watch', 'execute', 'preload'] as const;
const lineEvents = ['offline', 'offline', 'online', 'online', 'reset', 'hang', 'slow'] as const;
const tabEvents = ['open', 'switch', 'close', 'kill'] as const;

export type Way = (typeof ways)[number];
export type LineEvent = (typeof lineEvents)[number];
export type TabEvent = (typeof tabEvents)[number];

type Action =
  | { readonly kind: 'visit'; readonly way: Way; readonly screens: readonly string[] }
  | { readonly kind: 'write'; readonly edit: Edit }
  | { readonly kind: 'flight'; readonly edits: readonly Edit[] }
  | { readonly kind: 'evict'; readonly place: number }
  | { readonly kind: 'upsert'; readonly documents: Record<string, readonly object[]> }
  | { readonly kind: 'remove' | 'erase'; readonly collection: string; readonly id: string }
  | { readonly kind: 'rules'; readonly leastRank: number }
  | { readonly kind: 'line'; readonly event: LineEvent }
  | { readonly kind: 'tab'; readonly event: TabEvent }
  | { readonly kind: 'crash'; readonly replica: number }
  | ({ readonly kind: 'storage fails' } & Breakdown)
  /** The user preloads the screen. As soon as that resolves or fails, the device restarts offline. */
  | { readonly kind: 'departure'; readonly screen: string }
  | { readonly kind: 'role' | 'rest' | 'storage heals' | 'storage check' };

export type Step = Action & { readonly number: number; readonly pauseMilliseconds: number };

export interface Navigation {
  readonly hasLateChunks?: boolean;
  readonly seed: number;
  readonly budget: AutoSyncBudget;
  readonly steps: readonly Step[];
}

const stepCount = 50;

function drawEdit(random: Random): Edit {
  const rank = ranks / 2 + random.below(ranks);
  const update = (change: string) => `updateMessage(id: ${shownMark}, ${change})`;
  const field = random.pick([
    update(`set: { rank: ${rank} }`),
    update(`set: { author: "${random.pick(ids.people)}" }`),
    update('increment: { likes: 1 }'),
    `removeMessage(id: ${shownMark})`,
    `reply(to: ${shownMark}, rank: ${rank})`,
  ]);
  return { field, place: random.below(100) };
}

function drawAction(random: Random, number: number, screens: readonly string[]): Action {
  const share = random.pick([0.03, 0.1, 0.4]);
  const edited = [`m${100 + number}`, ...ids.messages.filter(() => random.chance(share))];
  const collection = random.pick(['people', 'chats', 'messages', 'messages'] as const);
  const weighted: readonly (readonly [weight: number, action: Action])[] = [
    [20, { kind: 'visit', way: random.pick(ways), screens: [random.pick(screens)] }],
    [1, { kind: 'visit', way: random.pick(ways), screens: drawTour(random) }],
    [2, { kind: 'write', edit: drawEdit(random) }],
    [2, { kind: 'flight', edits: Array.from({ length: 1 + random.below(4) }, () => drawEdit(random)) }],
    [2, { kind: 'evict', place: random.below(100) }],
    [4, { kind: 'upsert', documents: { messages: edited.map((id) => messageOf(id, number, random)) } }],
    [4, { kind: 'upsert', documents: { members: [memberOf(someChat(random), random, 0.6)] } }],
    [1, { kind: 'upsert', documents: { chats: [chatOf(someChat(random), number, random)] } }],
    [1, { kind: 'upsert', documents: { people: [personOf(random.pick(ids.people), number)] } }],
    [2, { kind: random.pick(['remove', 'erase'] as const), collection, id: random.pick(ids[collection]) }],
    [1, { kind: 'rules', leastRank: random.below(ranks / 2) }],
    [1, { kind: 'role' }],
    [5, { kind: 'line', event: random.pick(lineEvents) }],
    [5, { kind: 'tab', event: random.pick(tabEvents) }],
    [1, { kind: 'crash', replica: random.below(2) }],
    [4, { kind: 'rest' }],
  ];
  return random.pick(weighted.flatMap(([weight, action]) => Array.from({ length: weight }, () => action)));
}

const check: Action = { kind: 'storage check' };

/** What happens while the storage is broken. A rest, a flight and a departure heal it too. */
function drawOutage(random: Random, screens: readonly string[]): readonly Action[] {
  const visit = (): Action => ({ kind: 'visit', way: random.pick(ways), screens: [random.pick(screens)] });
  const write = (): Action => ({ kind: 'write', edit: drawEdit(random) });
  const line = (): Action => ({ kind: 'line', event: random.pick(lineEvents) });
  const tab = (): Action => ({ kind: 'tab', event: random.pick(tabEvents) });
  const meanwhile = [visit, visit, visit, write, write, line, tab];
  return [
    { kind: 'storage fails', ...drawBreakdown(random) },
    ...Array.from({ length: 2 + random.below(5) }, () => random.pick(meanwhile)()),
    ...(random.chance(0.6) ? [check] : []),
  ];
}

/** Puts two or three outages of the storage between the steps, each over a few of them. */
function withOutages(random: Random, steps: readonly Step[], screens: readonly string[]): readonly Step[] {
  const actionsByPlace = new Map<number, readonly Action[]>();
  const stretch = Math.floor(steps.length / (2 + random.below(2)));
  for (let start = 0; start + stretch <= steps.length; start += stretch) {
    const first = start + (random.chance(0.2) ? 0 : random.below(stretch - 6));
    const departure: Action = { kind: 'departure', screen: drawScreen(random) };
    const healing: Action = { kind: 'storage heals' };
    actionsByPlace.set(first, drawOutage(random, screens));
    actionsByPlace.set(first + 1 + random.below(5), random.pick([[departure], [check, healing], [healing, departure]]));
  }
  let number = lastNumberBeforeStorage;
  const numbered = (action: Action): Step => {
    number += 1;
    return { ...action, number, pauseMilliseconds: random.pick([0, 5, 100, 3_000, 7_000]) };
  };
  return steps.flatMap((step, place) => [...(actionsByPlace.get(place) ?? []).map(numbered), step]);
}

export function drawNavigation(seed: number, storageMode = defaultStorageMode): Navigation {
  const random = new Random(seed);
  const screens = Array.from({ length: 4 + random.below(27) }, () => drawScreen(random));
  const budgets = [{ queries: 4 }, {}, { bytes: 6_000 + random.below(20_000) }, {}];
  const steps = Array.from({ length: stepCount }, (_, place) => ({
    ...drawAction(random, place + 1, screens),
    number: place + 1,
    pauseMilliseconds: random.pick([0, 5, 30, 100, 500, 3_000]),
  }));
  const storageRandom = storageRandomOf(seed, storageMode);
  const budget = budgets[seed % budgets.length] ?? {};
  return { seed, budget, steps: storageRandom ? withOutages(storageRandom, steps, screens) : steps };
}
