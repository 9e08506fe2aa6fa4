/** A user's device with its tabs. */
import { z } from 'zod';
import type { Device } from '../device.ts';
import type { Write } from '../model/journal.ts';
import { AppTab, scopes } from './app-tab.ts';
import type { Recorder } from './recorder.ts';
import type { ScopeName, tabEvents } from './steps.ts';

const numberType = z.union([
  z.object({ receipt: z.object({ _id: z.coerce.number() }) }).transform(({ receipt }) => receipt._id),
  z.object({ number: z.number() }).transform(({ number }) => number),
]);

export class Seat {
  readonly device: Device;
  readonly scopes = new Set<ScopeName>();
  /** The writes that the device has queued. */
  readonly stored: number[] = [];
  /** The tab in which the user works. */
  front: AppTab;
  #back: AppTab | undefined;
  readonly #recorder: Recorder;
  #hoursAhead = 0;
  /** Undefined once a server has answered since then. */
  #clockSetAt: number | undefined;
  /** Their writer may not have known its clock's offset. */
  readonly #writesAfterClockSet: Write[] = [];

  constructor(device: Device, recorder: Recorder) {
    this.device = device;
    this.#recorder = recorder;
    this.front = this.#open();
  }

  get tabs(): readonly AppTab[] {
    return this.#back ? [this.front, this.#back] : [this.front];
  }

  /** @returns false if the event does not apply */
  async changeTabs(event: (typeof tabEvents)[number]): Promise<boolean> {
    const { front } = this;
    const back = this.#back;
    if (event === 'opens a tab' || event === 'changes tabs') {
      if (event === 'opens a tab' && back) return false;
      this.front = back ?? this.#open();
      this.#back = front;
    } else if (event === 'loses a tab' && back) {
      front.tab.kill();
      this.front = back;
      this.#back = undefined;
    } else if (event === 'reloads a tab') {
      await front.tab.close();
      this.front = this.#open();
    } else {
      for (const { tab } of this.tabs) tab.kill();
      this.front = this.#open();
      this.#back = undefined;
    }
    return true;
  }

  async toggleScope(name: ScopeName): Promise<void> {
    const scope = this.front.client.sync(scopes[name]);
    if (this.scopes.delete(name)) return await scope.evict();
    this.scopes.add(name);
    for (const tab of this.tabs) tab.watchList(name);
  }

  /** A device knows the time of a write unless its clock was set both before and after, without a contact. */
  setClock(hoursAhead: number, now: number): boolean {
    if (hoursAhead === this.#hoursAhead) return false;
    this.device.clock.jump((hoursAhead - this.#hoursAhead) * 3_600_000);
    this.#hoursAhead = hoursAhead;
    this.#clockSetAt = now;
    for (const write of this.#writesAfterClockSet) if (write.arrivals.length === 0) write.hasTrueTime = false;
    return true;
  }

  queues(write: Write): void {
    const setAt = this.#clockSetAt;
    if (setAt === undefined) return;
    const hasSent = this.#writesAfterClockSet.some(({ at, arrivals }) => at >= setAt && arrivals.length > 0);
    if (hasSent && this.front.client.status.get().waiting === 0) this.#clockSetAt = undefined;
    else this.#writesAfterClockSet.push(write);
  }

  /** Notes the refused writes, and dismisses them. @returns whether there were any */
  async dismiss(): Promise<boolean> {
    const { refused } = this.front.client.status.get();
    for (const entry of refused) {
      const write = this.#recorder.write(numberType.parse(entry.variables));
      if (write) write.refusal = String(entry.error.code);
      this.#recorder.note(this.device.name, () => `dismisses write ${write?.number}: ${entry.error.message}`);
      await entry.dismiss();
    }
    return refused.length > 0;
  }

  #open(): AppTab {
    const tab = new AppTab(this.device, this.#recorder, this.stored);
    for (const name of this.scopes) tab.watchList(name);
    return tab;
  }
}
