/** What a user and the world do to an app, whatever its library is. */
import { Random } from '../../../simulation/random.ts';

/**
 * A message is known by its rank. `cheer` is a vote that only the server can run, and `spam` is a refused `add`.
 * `shout` is an `add` that selects and guesses a value of the server.
 */
export interface Write {
  readonly action: 'add' | 'vote' | 'remove' | 'cheer' | 'spam' | 'shout';
  readonly rank: number;
}

export type Person = 'ann' | 'bob' | 'nobody';

/** The app stores a token, another page sets a cookie, or the app's own mutation does. Then the app refetches. */
export interface SignIn {
  readonly kind: 'token' | 'cookie' | 'mutation';
  readonly person: Person;
}

export const isSignIn = (step: { readonly kind: unknown }): step is SignIn =>
  step.kind === 'token' || step.kind === 'cookie' || step.kind === 'mutation';

export const storageStates = ['full', 'blocked', 'hanging', 'working'] as const;

export type Step =
  | SignIn
  | { readonly kind: 'storage'; readonly state: (typeof storageStates)[number] }
  | { readonly kind: 'mount'; readonly view: string; readonly policy: string }
  | { readonly kind: 'unmount' | 'refetch' | 'more'; readonly view: string }
  | ({ readonly kind: 'own' | 'other' } & Write)
  | { readonly kind: 'cut' | 'heal' };

/** All messages, the message of `pinnedRank`, or pages of three. The highest rank comes first. */
export type Shape = 'list' | 'one' | 'pages';

export interface Repertoire {
  readonly shapesByView: Readonly<Record<string, Shape>>;
  readonly policies: readonly string[];
  /** Whether a new row has the values of the optimistic response offline. */
  readonly keepsGuesses?: boolean;
}

export const pageRows = 3;

export const firstRanks = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

/** The only message that Bob can read. The others are Ann's. */
export const bobsRank = 1_000;

/** No story removes this message. */
export const pinnedRank = 9;

const kinds = [
  'view',
  'view',
  'view',
  'more',
  'more',
  'refetch',
  'own',
  'own',
  'own',
  'other',
  'other',
  'line',
] as const;

export function drawStory(seed: number, { shapesByView, policies }: Repertoire, length = 30): Step[] {
  const random = new Random(seed);
  const views = Array.from({ length: 3 }, () => random.pick(Object.keys(shapesByView)));
  const mounted = new Set<string>();
  /** The user edits only messages that are known at both ends. */
  const editable = new Set(firstRanks);
  let lastRank = firstRanks.length;
  let isOnline = true;

  function drawWrite(kind: 'own' | 'other'): Step | undefined {
    const asksServer = kind === 'own' && isOnline ? (['cheer', 'spam'] as const) : [];
    const action = random.pick<Write['action']>(['add', 'vote', 'remove', ...asksServer]);
    if (action === 'add' || action === 'spam') {
      lastRank += 1;
      if (action === 'add' && isOnline) editable.add(lastRank);
      return { kind, action, rank: lastRank };
    }
    const rank = random.pick([pinnedRank, ...[...editable].slice(-6)]);
    if (action !== 'remove') return { kind, action, rank };
    // A removal that is concurrent with an edit is a conflict, which the plain library does not know.
    if (rank === pinnedRank || (!isOnline && editedOffline.has(rank))) return undefined;
    editable.delete(rank);
    return { kind, action, rank };
  }

  function drawStep(): Step | undefined {
    const kind = random.pick(kinds);
    const view = random.pick(views);
    if (kind === 'view') {
      if (mounted.delete(view)) return { kind: 'unmount', view };
      mounted.add(view);
      return { kind: 'mount', view, policy: random.pick(policies) };
    }
    if (kind === 'own' || kind === 'other') return steps.length > 0 ? drawWrite(kind) : undefined;
    if (kind !== 'line')
      return mounted.has(view) && (kind === 'refetch' || shapesByView[view] === 'pages') ? { kind, view } : undefined;
    if (steps.length < 3) return undefined;
    isOnline = !isOnline;
    editedOffline.clear();
    return { kind: isOnline ? 'heal' : 'cut' };
  }

  const editedOffline = new Set<number>();
  const steps: Step[] = [];
  while (steps.length < length) {
    const step = drawStep();
    if (step !== undefined) steps.push(step);
    if (step !== undefined && 'rank' in step) editedOffline.add(step.rank);
  }
  return isOnline ? steps : [...steps, { kind: 'heal' }];
}

/** The story with a storage that fails and recovers while the device is online. Offline, it must take the writes. */
export function withFailingStorage(story: readonly Step[], seed: number): Step[] {
  const random = new Random(seed);
  let isOnline = true;
  return story.flatMap((step): Step[] => {
    if (step.kind === 'cut' || step.kind === 'heal') isOnline = step.kind === 'heal';
    if (step.kind === 'cut') return [{ kind: 'storage', state: 'working' }, step];
    return isOnline && random.chance(0.2) ? [step, { kind: 'storage', state: random.pick(storageStates) }] : [step];
  });
}

export const describeStep = (step: Step): string => Object.values(step).join(' ').trim();

/** Reads steps as a failed test prints them. */
export function storyOf(text: string): Step[] {
  return text.split(/,\s+/).map((step) => {
    const [kind, subject, detail] = step.split(' ');
    if (kind === 'storage') return { kind, state: subject } as Step;
    if (isSignIn({ kind })) return { kind, person: subject } as Step;
    const isWrite = kind === 'own' || kind === 'other';
    return (
      isWrite ? { kind, action: subject, rank: Number(detail) } : { kind, view: subject, policy: detail }
    ) as Step;
  });
}

/** Rows come and go in and between the pages of a view. */
export const pagingStory = (view: string, policy: string): Step[] =>
  storyOf(`mount ${view} ${policy}, more ${view}, other add 11, own add 12, other remove 8, own vote 9, more ${view},
    other add 13, other add 14, own remove 7, own spam 15, unmount ${view}, other vote 9, mount ${view} ${policy},
    more ${view}, other add 16, cut, own add 17, more ${view}, heal, refetch ${view}, more ${view}, other add 18`);

/** The user adds rows to a first page. */
export const growingStory = (view: string, policy: string): Step[] =>
  storyOf(`mount ${view} ${policy}, own add 11, own add 12, own vote 8, own spam 13, cut, own add 14, heal, more ${view},
    own add 15`);

/** The user adds rows to a first page while its view is away, or has only the library's cache. */
export const absentGrowingStories = (view: string): Record<string, Step[]> => ({
  'keeps a row of a page that comes back offline': storyOf(`mount loud network-only, unmount loud,
    mount ${view} cache-first, unmount ${view}, own spam 11, own add 12, cut, mount ${view} cache-first, heal`),
  'keeps a row that the device cannot place offline': storyOf(`mount ${view} cache-first, unmount ${view},
    own add 11, cut, mount ${view} cache-first, own vote 9, own add 12, heal, other add 13`),
  'keeps the rows of a page that comes back again and again': storyOf(`mount ${view} cache-first,
    unmount ${view}, own add 11, mount ${view} cache-first, unmount ${view}, own add 12, cut,
    mount ${view} cache-and-network, unmount ${view}, mount ${view} cache-first, heal, own add 13, more ${view}`),
});

/** The user adds rows to a list with a value of the server. */
export const shoutingStory = (policy: string): Step[] =>
  storyOf(`mount loud ${policy}, own shout 11, own add 12, mount list ${policy}, own shout 13, own vote 13, cut,
    own shout 14, heal, own shout 15`);

/** Views come back from the library's cache, online and offline. */
export const returningStory = (policy: string): Step[] =>
  storyOf(`mount list ${policy}, mount loud ${policy}, unmount list, other add 11, mount list ${policy}, other vote 9,
    own add 12, own cheer 9, own spam 13, unmount list, other vote 12, mount list network-only, unmount loud, cut,
    mount loud ${policy}, mount one ${policy}, own vote 9, own add 14, other remove 8, heal, other vote 9`);

/** A view is left while a new row lacks a value of the server, and comes back once the server has the row. */
export const leftIncompleteStory = (policy: string): Step[] =>
  storyOf(`mount loud ${policy}, cut, own add 11, unmount loud, mount loud ${policy}, unmount loud, heal,
    mount loud ${policy}`);

/** Users come and go while views are mounted. A story with cookies begins with a visitor. */
export const signInStory = (way: SignIn['kind'], policy: string): Step[] =>
  storyOf(`mount list ${policy}, mount loud ${policy}, ${way} ann, own add 11, ${way} bob, other add 12, ${way} nobody,
    ${way} ann, own vote 9`);

/** The storage fails while the app runs, and recovers. */
export const failingStorageStory = (state: (typeof storageStates)[number], policy: string): Step[] =>
  storyOf(`mount list ${policy}, storage ${state}, own add 11, other add 12, mount loud ${policy}, own vote 9,
    own spam 13, own cheer 9, refetch list, storage working, other vote 9, own add 14, cut, own vote 10, heal`);

/** The app starts with a storage that has failed already. */
export const missingStorageStory = (state: (typeof storageStates)[number], policy: string): Step[] =>
  storyOf(`storage ${state}, mount list ${policy}, own add 11, other vote 9, own remove 8, storage working,
    other add 12`);

/** A non-null field that only the server has is first missing altogether, and then missing in a new row. */
export const neverLoadedStory = (policy: string): Step[] =>
  storyOf(`mount list ${policy}, cut, mount quoted ${policy}, own add 11, unmount quoted, heal, mount quoted ${policy},
    cut, own add 12, own vote 9, unmount quoted, mount quoted ${policy}, heal, other add 13`);

/** The troubles that each library must bear as well with the device client as without it. */
export const troubleStories = (policy: string): Record<string, Step[]> => ({
  'V25: sign-ins by a token': signInStory('token', policy),
  'V25: sign-ins by a cookie': signInStory('cookie', policy),
  "V25: sign-ins by the app's own mutation": signInStory('mutation', policy),
  'a field that was never loaded': neverLoadedStory(policy),
  'a view that was left without a value of the server': leftIncompleteStory(policy),
  'a storage that becomes full': failingStorageStory('full', policy),
  'a write for which a full storage drops a visited query': storyOf(
    `mount loud ${policy}, unmount loud, mount list ${policy}, storage full, own add 11`,
  ),
  'a storage that begins to hang': failingStorageStory('hanging', policy),
  'a storage that is blocked from the start': missingStorageStory('blocked', policy),
  'a storage that hangs from the start': missingStorageStory('hanging', policy),
});
