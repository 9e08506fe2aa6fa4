/**
 * Puts bad networks, deploys and large loads between the steps of a schedule. They are drawn after those
 * steps, and count from 101, so a change here leaves those steps of each seed as they are.
 */
import type { Random } from '../../simulation/random.ts';
import { lastEdition, shelfCount } from '../model/library.ts';
import {
  type Action,
  type DeviceName,
  devices,
  hubServers,
  proxyKinds,
  type Step,
  schemaChanges,
  tabEvents,
} from './steps.ts';

/** How likely a seed is to have each feature. */
const chances = { library: 0.5, networks: 0.4, proxies: 0.5, firewall: 0.25, cancel: 0.35, deploys: 0.4, roles: 0.3 };
type Feature = keyof typeof chances;

export class HardshipDrawer {
  readonly steps: Step[] = [];
  readonly #random: Random;
  readonly #features: ReadonlySet<string>;
  #number = 100;
  #edition = 0;

  constructor(random: Random, steps: readonly Step[]) {
    this.#random = random;
    this.#features = new Set(Object.entries(chances).flatMap(([name, chance]) => (random.chance(chance) ? name : [])));
    if (this.#features.has('library')) this.#add({ kind: 'publish', edition: 0 }, 1_500);
    for (const device of devices) this.#equip(device);
    for (const step of steps) {
      this.#surround(step);
      this.#noise();
    }
  }

  #tries(feature: Feature, chance: number): boolean {
    return this.#features.has(feature) && this.#random.chance(chance);
  }

  #add(action: Action, pauseMilliseconds = this.#random.pick([0, 5, 50, 300, 1_500])): void {
    this.#number += 1;
    this.steps.push({ ...action, number: this.#number, pauseMilliseconds });
  }

  #equip(device: DeviceName): void {
    const random = this.#random;
    if (this.#tries('networks', 0.4)) this.#add({ kind: 'crawl', device });
    if (this.#tries('proxies', 0.6)) this.#proxy(device);
    if (this.#tries('library', 0.7)) this.#add({ kind: 'shelves', device, count: 1 + random.below(shelfCount) });
    if (!this.#tries('library', 0.3) && !this.#tries('proxies', 0.3)) return;
    this.#add({ kind: 'install', device, hasStreams: random.chance(0.5) }, 0);
    if (this.#tries('library', 0.8)) this.#disturbLoad(device);
    this.#add({ kind: 'load', device, until: 'has ended' });
  }

  #proxy(device: DeviceName): void {
    if (device !== 'cy') this.#add({ kind: 'route', device, to: hubServers }, 0);
    this.#add({ kind: 'proxy', device, proxy: this.#random.pick(proxyKinds) });
  }

  #surround(step: Step): void {
    const random = this.#random;
    const device = step.kind === 'write' && step.by.server === undefined ? step.by.user : undefined;
    if (device && this.#tries('firewall', 0.15)) {
      const answer = random.pick([403, 413, 502, 'reset', 'hang'] as const);
      this.#add({ kind: 'firewall', device, write: step.number, answer }, 0);
    }
    this.steps.push(step);
    if (device && this.#tries('cancel', 0.3)) this.#add({ kind: 'cancel', device, place: random.pick([0, -1]) });
  }

  #disturbLoad(device: DeviceName): void {
    const random = this.#random;
    this.#add({ kind: 'load', device, until: 'is under way' }, 0);
    if (random.chance(0.5)) this.#publish();
    if (random.chance(0.6)) this.#add({ kind: 'tab', device, event: random.pick(tabEvents) });
    if (random.chance(0.25)) this.#add({ kind: 'shelves', device, count: random.below(shelfCount + 1) });
    if (this.#tries('roles', 0.3)) this.#add({ kind: 'role', device });
    if (this.#tries('deploys', 0.3)) this.#add({ kind: 'release', change: random.pick(schemaChanges) });
  }

  #publish(): void {
    this.#edition += 1;
    if (this.#edition <= lastEdition) this.#add({ kind: 'publish', edition: this.#edition });
  }

  #noise(): void {
    const random = this.#random;
    const device = random.pick(devices);
    if (this.#tries('networks', 0.05)) this.#add({ kind: 'dead spot', device, seconds: random.pick([2, 10, 45]) });
    if (this.#tries('proxies', 0.04)) this.#proxy(device);
    if (this.#tries('deploys', 0.05)) this.#add({ kind: 'release', change: random.pick(schemaChanges) });
    if (this.#tries('deploys', 0.02) && device !== 'cy') this.#add({ kind: 'new replica', device });
    if (this.#tries('roles', 0.06)) this.#add({ kind: 'role', device });
    if (this.#tries('library', 0.1)) this.#publish();
    if (!this.#tries('library', 0.08)) return;
    this.#add({ kind: 'shelves', device, count: random.below(shelfCount + 1) }, 0);
    if (random.chance(0.7)) this.#disturbLoad(device);
  }
}
