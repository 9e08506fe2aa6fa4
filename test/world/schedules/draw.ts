/**
 * Draws a schedule from a seed. A schedule has a few episodes, in each of which somebody is cut off, and both sides
 * write to the same document. Other steps fall in between.
 * Each seed leaves out some features, which reaches states that an even mix does not.
 * Source: Groce et al., Swarm Testing (ISSTA 2012).
 */

import { Random } from '../../simulation/random.ts';
import { collectionOf, type Field } from '../model/journal.ts';
import { admin } from '../model/rights.ts';
import { defaultStorageMode, storageRandomOf } from '../storage/draw.ts';
import { BrowsingDrawer } from './draw-browsing.ts';
import { EditDrawer, type EditKind, type Focus } from './draw-edits.ts';
import { HardshipDrawer } from './draw-hardships.ts';
import { withPrying } from './draw-prying.ts';
import { StorageDrawer } from './draw-storage.ts';
import {
  type Action,
  type Actor,
  type DeviceName,
  devices,
  homes,
  hubServers,
  lineStates,
  type Schedule,
  type Step,
  scopeNames,
  serverEvents,
  servers,
  tabEvents,
  users,
} from './steps.ts';

/** How likely a seed is to have each feature. */
const chances = {
  undo: 0.6,
  erasure: 0.35,
  migration: 0.3,
  restore: 0.12,
  clocks: 0.3,
  lines: 0.5,
  servers: 0.35,
  tabs: 0.5,
  scopes: 0.5,
};
type Feature = keyof typeof chances;

/** The last episode may add some. A counter is exact up to 53 increments. */
const leastSteps = 32;

/** What the absent side writes, and what the other side writes meanwhile. Free draws would seldom pair these. */
const clashes: readonly (readonly [EditKind, EditKind])[] = [
  ['field', 'field'],
  ['field', 'field'],
  ['field', 'remove'],
  ['upsert', 'remove'],
  ['filter', 'remove'],
  ['create', 'remove'],
  ['filter', 'rights'],
  ['remove', 'field'],
  ['clear', 'field'],
];

interface Absence {
  readonly actor: Actor;
  readonly begin: Action;
  readonly end: Action;
}

class Drawer {
  readonly steps: Step[] = [];
  readonly #random: Random;
  readonly #edits: EditDrawer;
  readonly #features: ReadonlySet<string>;
  readonly #kinds: readonly EditKind[];
  readonly #fields: readonly Field[];

  constructor(random: Random) {
    const some = <Item>(...items: Item[]) => items.filter(() => random.chance(0.6));
    this.#random = random;
    this.#edits = new EditDrawer(random);
    this.#features = new Set(Object.entries(chances).flatMap(([name, chance]) => (random.chance(chance) ? name : [])));
    this.#kinds = ['field', 'field', ...some<EditKind>('clear', 'upsert', 'create', 'remove', 'filter', 'rights')];
    this.#fields = ['title', ...some<Field>('title', 'body', 'tags', 'visits', 'visits', 'photo', 'diagnosis', 'fee')];
    while (this.steps.length < leastSteps) this.#episode();
    if (this.#tries('undo', 0.35)) this.#crossedUndo();
  }

  #tries(feature: Feature, chance: number): boolean {
    return this.#features.has(feature) && this.#random.chance(chance);
  }

  #did(kind: Action['kind']): boolean {
    return this.steps.some((step) => step.kind === kind);
  }

  #add(action: Action, pauseMilliseconds = this.#random.pick([0, 5, 50, 300, 300, 1_500])): Step {
    const step = { ...action, number: this.steps.length + 1, pauseMilliseconds };
    this.steps.push(step);
    return step;
  }

  #actor(): Actor {
    const random = this.#random;
    if (random.chance(0.5)) return { user: random.pick(devices) };
    return { user: random.pick(['ann', 'dee', 'dee', admin, random.pick(users)]), server: random.pick(servers) };
  }

  #focus(): Focus {
    const random = this.#random;
    const collection = random.pick(['charts', 'charts', 'charts', 'topics', 'topics', 'notes', 'replies', 'posts']);
    const fields = this.#fields.filter((field) => collection === 'charts' || !['diagnosis', 'fee'].includes(field));
    return { document: this.#edits.document(collection), field: random.pick(fields) };
  }

  #write(by: Actor, focus: Focus, kind = this.#random.pick(this.#kinds), pauseMilliseconds?: number): Step {
    const edit = this.#edits.edit(kind, focus, this.steps.length + 1);
    const kill = !by.server && this.#tries('tabs', 0.1) ? { killAfterMilliseconds: this.#random.below(12) } : {};
    return this.#add({ kind: 'write', by, edit, ...kill }, pauseMilliseconds);
  }

  #undo(step: Step): void {
    if (step.kind !== 'write') return;
    const by = this.#random.chance(0.5) ? step.by : { user: admin, server: this.#random.pick(hubServers) };
    this.#add({ kind: 'undo', by, write: step.number });
    if (this.#random.chance(0.15)) this.#add({ kind: 'undo', by, write: step.number });
  }

  #absence(): Absence {
    const random = this.#random;
    const device = random.pick(devices);
    const server = homes[device];
    const state = random.pick(['is cut', 'is cut', 'is cut', 'loses answers'] as const);
    const isDevice = random.chance(0.6);
    const actor = isDevice || random.chance(0.4) ? { user: device } : { user: 'dee', server };
    if (isDevice || server === 'the spoke') {
      const of = isDevice ? device : 'the spoke';
      return { actor, begin: { kind: 'line', of, state }, end: { kind: 'line', of, state: 'works' } };
    }
    const begin = { kind: 'server', server, event: 'is cut from Redis' } as const;
    return { actor, begin, end: { ...begin, event: 'recovers' } };
  }

  #episode(): void {
    const random = this.#random;
    const focus = this.#focus();
    const { actor, begin, end } = this.#absence();
    const isErased = ['charts', 'topics'].includes(collectionOf(focus.document)) && this.#tries('erasure', 0.5);
    const hasFile = isErased && random.chance(0.5);
    const clock = !actor.server && this.#tries('clocks', 0.7) ? actor.user : undefined;
    const writes: Step[] = [];

    if (!this.#did('backup') && this.#tries('restore', 0.7)) this.#add({ kind: 'backup' });
    if (clock) this.#setClock(clock, random.pick([-24, -1, 1, 24]));
    if (hasFile) this.#write(actor, { ...focus, field: 'photo' }, 'field', 1_500);
    if (random.chance(0.6)) writes.push(this.#write(clock ? actor : this.#actor(), focus, undefined, 1_500));
    if (clock && random.chance(0.3)) this.#setClock(clock, 0);
    this.#noise();

    this.#add(begin);
    const sides = random.chance(0.6) ? [actor, this.#actor()] : [this.#actor(), actor];
    if (random.chance(0.4)) sides.push(random.pick(sides));
    const clash = random.chance(0.6) ? random.pick(clashes) : undefined;
    for (const by of sides) {
      const kind = clock ? 'field' : clash?.[by === actor ? 0 : 1];
      const isLong = clock !== undefined || random.chance(0.1);
      writes.push(this.#write(by, focus, kind, isLong ? 7_000 : undefined));
      this.#noise();
    }
    if (this.#tries('migration', 0.6)) this.#migrate();
    if (this.#tries('undo', 0.5)) this.#undo(random.pick(writes.slice(0, 2)));
    if (isErased) {
      const by = { user: admin, server: random.pick(hubServers) };
      this.#add({ kind: 'write', by, edit: this.#edits.erasure(focus.document) }, random.pick([0, 4_000, 4_000]));
      this.#write(actor, focus, hasFile ? 'share' : random.pick(['upsert', 'field']));
      this.#write(actor, focus, 'create');
    }
    if (clock && random.chance(0.8)) this.#setClock(clock, 0);
    if (this.#did('backup') && !this.#did('restore') && random.chance(0.5)) this.#add({ kind: 'restore' });

    if (random.chance(0.9)) this.#add(end, random.pick([50, 3_000, 3_000]));
    if (this.#tries('undo', 0.7)) this.#undo(random.pick(writes));
    if (random.chance(0.5)) {
      const by = random.chance(0.3) ? actor : { user: random.pick(users), server: random.pick(servers) };
      this.#add({ kind: 'read', by, document: focus.document });
    }
  }

  /** One side takes a write back, while the other removes what that write has left. */
  #crossedUndo(): void {
    const focus = this.#focus();
    const { actor, begin } = this.#absence();
    const mistake = this.#write(this.#actor(), focus, this.#random.pick(['field', 'field', 'clear']), 1_500);
    this.#add(begin);
    this.#write(actor, focus, this.#random.pick(['clear', 'remove']));
    this.#undo(mistake);
  }

  #setClock(device: DeviceName, hoursAhead: number): void {
    this.#add({ kind: 'clock', device, hoursAhead });
    if (this.#random.chance(0.5)) this.#add({ kind: 'tab', device, event: 'reloads a tab' }, 300);
  }

  #migrate(): void {
    if (!this.#did('deploy')) this.#add({ kind: 'deploy' });
    this.#add({ kind: 'migrate' });
  }

  #noise(): void {
    const random = this.#random;
    const device = random.pick(devices);
    if (this.#tries('lines', 0.2))
      this.#add({ kind: 'line', of: random.pick([...devices, 'the spoke']), state: random.pick(lineStates) });
    if (this.#tries('lines', 0.15) && homes[device] !== 'the spoke')
      this.#add({ kind: 'route', device, to: random.chance(0.5) ? hubServers : [random.pick(hubServers)] });
    if (this.#tries('tabs', 0.3)) this.#add({ kind: 'tab', device, event: random.pick(tabEvents) });
    if (this.#tries('scopes', 0.3)) {
      const scope = random.pick(scopeNames);
      this.#add({ kind: 'scope', device, scope });
      if (scope === 'window' && random.chance(0.5)) this.#add({ kind: 'scroll', device });
    }
    if (this.#tries('servers', 0.2)) {
      const server = random.pick(servers);
      this.#write(this.#actor(), this.#focus(), 'field', random.below(12));
      this.#add({ kind: 'server', server, event: random.pick(serverEvents) });
      if (random.chance(0.7)) this.#add({ kind: 'server', server, event: 'recovers' });
    }
    if (random.chance(0.15)) this.#write(this.#actor(), this.#focus());
    if (random.chance(0.03)) this.#write({ user: device }, this.#focus(), 'invalid');
    if (random.chance(0.03)) this.#add({ kind: 'dismiss', device });
  }
}

export function drawSchedule(seed: number, isAllAutoSync = false, storageMode = defaultStorageMode): Schedule {
  const random = new Random(seed);
  const hasTinyEvents = random.chance(0.25);
  const { steps } = new Drawer(random);
  const withHardships = new HardshipDrawer(random, steps).steps;
  const withBrowsing = new BrowsingDrawer(random, withHardships, isAllAutoSync).steps;
  const storageRandom = storageRandomOf(seed, storageMode);
  const withStorage = storageRandom ? new StorageDrawer(storageRandom, withBrowsing).steps : withBrowsing;
  return { seed, hasTinyEvents, isAllAutoSync, steps: withPrying(random, withStorage) };
}
