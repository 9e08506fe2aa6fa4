/**
 * Lets the storage of a device fail while some steps of a schedule run, and heals it afterwards. Meanwhile the user
 * writes, also offline and with lost answers, and opens, reloads and loses tabs. These steps count from 301.
 */
import type { Random } from '../../simulation/random.ts';
import { drawBreakdown, lastNumberBeforeStorage } from '../storage/draw.ts';
import {
  type Action,
  type Actor,
  type DeviceName,
  devices,
  homes,
  type Step,
  tabEvents,
  uniqueValue,
} from './steps.ts';

interface Plan {
  readonly device: DeviceName;
  /** The storage fails before the one step, and heals after the other. */
  readonly first: Step | undefined;
  readonly last: Step | undefined;
}

/** The pauses lie on both sides of the 4 seconds after which the client gives up on a hanging call. */
const pauses = [0, 5, 300, 1_500, 7_000];

export class StorageDrawer {
  readonly steps: Step[] = [];
  readonly #random: Random;
  readonly #documentsByDevice = new Map<DeviceName, string>();
  #number = lastNumberBeforeStorage;

  constructor(random: Random, steps: readonly Step[]) {
    this.#random = random;
    // A hardship can begin a first load, during which no device writes. So these steps go beside ordinary steps only.
    const places = steps.filter(({ number }) => number <= 100);
    const sure = random.pick(devices);
    const plans = devices.filter((one) => one === sure || random.chance(0.5)).map((one) => this.#plan(one, places));
    for (const step of steps) {
      for (const { device, first } of plans) if (first === step) this.#begin(device);
      this.steps.push(step);
      for (const { device, last } of plans) if (last === step) this.#end(device);
    }
  }

  #plan(device: DeviceName, places: readonly Step[]): Plan {
    const start = this.#random.below(places.length);
    return { device, first: places[start], last: places[start + this.#random.below(10)] };
  }

  #add(action: Action, pauseMilliseconds = this.#random.pick(pauses)): void {
    this.#number += 1;
    this.steps.push({ ...action, number: this.#number, pauseMilliseconds });
  }

  /** All edits around one fault go to one new topic, so that they meet, and other episodes leave them alone. */
  #write(device: DeviceName, by: Actor, pauseMilliseconds?: number): void {
    const number = this.#number + 1;
    const known = this.#documentsByDevice.get(device);
    const document = known ?? `topics/t${number}`;
    const kind = known ? this.#random.pick(['update', 'update', 'upsert'] as const) : 'upsert';
    const values = { title: uniqueValue('title', number) };
    this.#documentsByDevice.set(device, document);
    this.#add({ kind: 'write', by, edit: { kind, document, values } }, pauseMilliseconds);
  }

  #begin(device: DeviceName): void {
    const random = this.#random;
    const hasUnsent = random.chance(0.4);
    this.#write(device, { user: 'dee', server: homes[device] }, 1_500);
    if (random.chance(0.4)) this.#add({ kind: 'tab', device, event: 'opens a tab' }, 1_500);
    if (random.chance(0.3)) this.#add({ kind: 'tab', device, event: 'changes tabs' }, 300);
    if (hasUnsent) {
      this.#add({ kind: 'line', of: device, state: random.pick(['is cut', 'is cut', 'loses answers']) }, 0);
      this.#write(device, { user: device });
    }
    this.#add({ kind: 'storage fails', device, ...drawBreakdown(random) });
    if (hasUnsent && random.chance(0.8)) this.#add({ kind: 'line', of: device, state: 'works' });
    for (let left = 1 + random.below(3); left > 0; left -= 1) this.#act(device);
    if (random.chance(0.85)) this.#add({ kind: 'storage check', device });
  }

  #act(device: DeviceName): void {
    const random = this.#random;
    const state = random.chance(0.5) ? random.pick(['is cut', 'is cut', 'loses answers'] as const) : undefined;
    if (random.chance(0.4)) this.#write(device, { user: 'dee', server: homes[device] });
    if (state) this.#add({ kind: 'line', of: device, state }, random.pick([0, 1_500]));
    else if (random.chance(0.5)) this.#add({ kind: 'lost answer', device, write: this.#number + 2 }, 0);
    this.#write(device, { user: device });
    if (random.chance(0.35)) this.#add({ kind: 'tab', device, event: random.pick(tabEvents) });
    if (state) this.#add({ kind: 'line', of: device, state: 'works' });
  }

  #end(device: DeviceName): void {
    const random = this.#random;
    if (random.chance(0.4)) this.#add({ kind: 'storage check', device });
    if (random.chance(0.5)) this.#act(device);
    this.#add({ kind: 'storage heals', device });
    if (random.chance(0.5)) this.#act(device);
    if (random.chance(0.6)) this.#add({ kind: 'storage check', device });
  }
}
