/** A schedule is plain data, so it still runs without some of its steps. */
import type { Field, Name } from '../model/journal.ts';
import type { Firewall } from '../network/proxy.ts';
import type { Breakdown } from '../storage/draw.ts';

export const hubServers = ['replica 0', 'replica 1'] as const;
export const servers = [...hubServers, 'the spoke'] as const;
export type ServerName = (typeof servers)[number];

/** Each device has the name of its user. */
export const devices = ['ann', 'bob', 'cy'] as const;
export type DeviceName = (typeof devices)[number];
export const homes: Readonly<Record<DeviceName, ServerName>> = { ann: 'replica 0', bob: 'replica 1', cy: 'the spoke' };
export const users = [...devices, 'dee', 'eve'] as const;

/** Somebody at a device, or somebody who sends requests to a server. */
export type Actor =
  { readonly user: DeviceName; readonly server?: undefined } | { readonly user: string; readonly server: ServerName };

/** The value of `photo` is the content of a file. */
export type Values = Readonly<Partial<Record<Field, string>>>;

/** A custom mutation that the device runs: by the server's own resolver, or by an `optimistic` function. */
export type CustomMutation = 'shared' | 'optimistic';

export type Edit =
  | { readonly kind: 'save'; readonly document: Name; readonly values: Values; readonly through: CustomMutation }
  | { readonly kind: 'amend'; readonly document: Name; readonly values: Values }
  | { readonly kind: 'upsert' | 'update'; readonly document: Name; readonly values: Values }
  | { readonly kind: 'add' | 'discard'; readonly document: Name; readonly tag: string }
  | { readonly kind: 'increment' | 'visit' | 'invalid'; readonly document: Name; readonly amount: number }
  | { readonly kind: 'clear'; readonly document: Name; readonly field: Field }
  | { readonly kind: 'remove' | 'erase'; readonly document: Name }
  | { readonly kind: 'update by filter'; readonly documents: readonly Name[]; readonly values: Values }
  | { readonly kind: 'remove by filter'; readonly documents: readonly Name[] };

export const lineStates = ['is cut', 'hangs', 'loses answers', 'is slow', 'is delayed', 'works'] as const;
export const serverEvents = [
  'is cut from Redis',
  'hears nothing from Redis',
  'is killed',
  'freezes',
  'recovers',
] as const;
export const tabEvents = ['opens a tab', 'changes tabs', 'reloads a tab', 'loses a tab', 'loses all tabs'] as const;
/** Of replies. A device with declared scopes always has the other collections. */
export const scopeNames = ['all', 'filtered', 'by reference', 'window'] as const;
export type ScopeName = (typeof scopeNames)[number];

export const proxyKinds = [
  'passes everything',
  'refuses upgrades',
  'lets upgrades hang',
  'buffers and caches',
  'strips upgrades, buffers and caches',
] as const;
export type ProxyKind = (typeof proxyKinds)[number];

/** The second release with the same change takes it back. */
export const schemaChanges = ['a new field', 'a new collection', 'other read rules'] as const;
export type SchemaChange = (typeof schemaChanges)[number];

export type Hardship =
  | { readonly kind: 'crawl' | 'role' | 'new replica'; readonly device: DeviceName }
  | { readonly kind: 'dead spot'; readonly device: DeviceName; readonly seconds: number }
  | { readonly kind: 'proxy'; readonly device: DeviceName; readonly proxy: ProxyKind }
  | {
      readonly kind: 'firewall';
      readonly device: DeviceName;
      readonly write: number;
      readonly answer: Firewall['answer'];
    }
  | { readonly kind: 'cancel'; readonly device: DeviceName; readonly place: number }
  | { readonly kind: 'install'; readonly device: DeviceName; readonly hasStreams: boolean }
  | { readonly kind: 'shelves'; readonly device: DeviceName; readonly count: number }
  | { readonly kind: 'load'; readonly device: DeviceName; readonly until: 'is under way' | 'has ended' }
  | { readonly kind: 'publish'; readonly edition: number }
  | { readonly kind: 'release'; readonly change: SchemaChange };

export const budgets = ['the default budget', 'room for one query', 'room for no row'] as const;
export type Budget = (typeof budgets)[number];

export type Browsing =
  /** The device has `autoSync` and no declared scope from its start, wherever this step stands. */
  | { readonly kind: 'autoSync'; readonly device: DeviceName; readonly budget: Budget }
  /** The device's mutations wait for the server, as by default, wherever this step stands. Otherwise they do not. */
  | { readonly kind: 'verdicts'; readonly device: DeviceName }
  | { readonly kind: 'open'; readonly device: DeviceName; readonly document: Name; readonly page: 'row' | 'list' }
  /** The next write of the tab saves the form. */
  | { readonly kind: 'leave' | 'form'; readonly device: DeviceName };

export type StorageAction =
  | ({ readonly kind: 'storage fails'; readonly device: DeviceName } & Breakdown)
  /** The device's connections are reset just when a server first takes that write. */
  | { readonly kind: 'lost answer'; readonly device: DeviceName; readonly write: number }
  /** A check mends the device's network, and makes a write with the step's number. */
  | { readonly kind: 'storage heals' | 'storage check'; readonly device: DeviceName };

export type Prying = { readonly kind: 'edit out' | 'remove field' } | { readonly kind: 'pry'; readonly by: Actor };

export type Action =
  | Prying
  | Hardship
  | Browsing
  | StorageAction
  | { readonly kind: 'write'; readonly by: Actor; readonly edit: Edit; readonly killAfterMilliseconds?: number }
  | { readonly kind: 'undo'; readonly by: Actor; readonly write: number }
  | { readonly kind: 'read'; readonly by: Actor; readonly document: Name }
  | { readonly kind: 'line'; readonly of: DeviceName | 'the spoke'; readonly state: (typeof lineStates)[number] }
  | { readonly kind: 'server'; readonly server: ServerName; readonly event: (typeof serverEvents)[number] }
  | { readonly kind: 'tab'; readonly device: DeviceName; readonly event: (typeof tabEvents)[number] }
  | { readonly kind: 'route'; readonly device: DeviceName; readonly to: readonly ServerName[] }
  | { readonly kind: 'clock'; readonly device: DeviceName; readonly hoursAhead: number }
  | { readonly kind: 'scope'; readonly device: DeviceName; readonly scope: ScopeName }
  | { readonly kind: 'scroll' | 'dismiss'; readonly device: DeviceName }
  | { readonly kind: 'deploy' | 'migrate' | 'backup' | 'restore' };

export type Step = Action & {
  /** Each `draw` file has its own hundred. A write's receipt and values have the number too. */
  readonly number: number;
  readonly pauseMilliseconds: number;
};

export interface Schedule {
  readonly hasLateChunks?: boolean;
  readonly seed: number;
  /** Spreads each transaction and each catch-up over several events, as only large data would. */
  readonly hasTinyEvents: boolean;
  /** Whether the steps were drawn with `autoSync` for all devices. */
  readonly isAllAutoSync: boolean;
  readonly steps: readonly Step[];
}

/** A value that no other write has, and that a search finds in any storage. */
export const uniqueValue = (field: string, origin: number | string): string => `~${field}-${origin}~`;
export const uniqueValuesIn = (text: string): readonly string[] => text.match(/~[a-z]+-[a-z0-9]+~/g) ?? [];
