/** A user's device with its tabs. */
import { z } from 'zod';
import type { Client } from '../../../clients/client/api/types.ts';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import type { Device } from '../device.ts';
import type { Write } from '../model/journal.ts';
import type { Destination } from '../network/line.ts';
import { isOfMissingChunk } from '../platform/downloads.ts';
import type { Breakdown } from '../storage/draw.ts';
import { Outages } from '../storage/outages.ts';
import type { World } from '../world.ts';
import { AppTab, type Setup, scopes } from './app-tab.ts';
import { scopeOfShelves } from './library.ts';
import type { Recorder } from './recorder.ts';
import type { Budget, ScopeName, tabEvents } from './steps.ts';
import { Uplink } from './uplink.ts';

const numberType = z.union([
  z.object({ receipt: z.object({ _id: z.coerce.number() }) }).transform(({ receipt }) => receipt._id),
  z.object({ number: z.number() }).transform(({ number }) => number),
]);

/** So long, a user waits for a call that needs a broken storage. */
const patienceMilliseconds = 2_000;

const isStorageFailure = (error: unknown): boolean => Object(error).code === 'STORAGE_FAILED';

export class Seat {
  readonly device: Device;
  readonly uplink: Uplink;
  readonly outages: Outages;
  /** Set if the device has `autoSync`. It then declares no scope, and only shows the lists of `scopes`. */
  readonly budget: Budget | undefined;
  readonly scopes = new Set<ScopeName>();
  /** The writes that the device has queued. */
  readonly stored: number[] = [];
  /** The tab in which the user works. */
  front: AppTab;
  /** How many shelves of leaflets the device syncs. */
  shelves = 0;
  #back: AppTab | undefined;
  readonly #setup: Setup;
  readonly #world: World;
  readonly #recorder: Recorder;
  #hoursAhead = 0;
  /** Undefined once a server has answered since then. */
  readonly #closedTabs = new WeakSet<AppTab>();
  #clockSetAt: number | undefined;
  /** Their writer may not have known its clock's offset. */
  readonly #writesAfterClockSet: Write[] = [];
  /** The storage may still have these scopes, since it failed when the app evicted them. */
  readonly #evictedInOutage: Parameters<Client['sync']>[0][] = [];

  constructor(world: World, device: Device, server: Destination, recorder: Recorder, setup: Setup) {
    this.#world = world;
    this.#setup = setup;
    this.budget = setup.budget;
    this.uplink = new Uplink(world, device.line, server);
    this.device = device;
    this.#recorder = recorder;
    this.outages = new Outages(world, device, ({ kind, text }) => recorder.fault(kind, text));
    recorder.journal.outagesByDevice.set(device.name, this.outages.all);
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
      this.#closedTabs.add(front);
      await this.#needingStorage(front.client.close());
      front.tab.leave();
      this.front = this.#open();
    } else {
      for (const { tab } of this.tabs) tab.kill();
      this.front = this.#open();
      this.#back = undefined;
    }
    // A scope that the storage has not taken ends with its tab, so the app adds it again.
    const hasEndedTab = event !== 'opens a tab' && event !== 'changes tabs';
    if (hasEndedTab && this.outages.all.length > 0) this.repeatScopes();
    return true;
  }

  async breakStorage(breakdown: Breakdown): Promise<void> {
    const isSecondTab = breakdown.reach === 'one tab' && !this.#back;
    if (breakdown.onset === 'page load') await this.changeTabs(isSecondTab ? 'opens a tab' : 'loses all tabs');
    this.outages.begin(breakdown, this.front.tab);
    for (const write of this.tabs.flatMap(({ unanswered }) => [...unanswered])) write.mayBeFromMemory = true;
  }

  async toggleScope(name: ScopeName): Promise<void> {
    if (this.scopes.delete(name)) return this.budget ? undefined : await this.#evict(scopes[name]);
    if (!this.budget) this.front.client.sync(scopes[name]);
    this.scopes.add(name);
    for (const tab of this.tabs) tab.watchList(name);
  }

  async syncShelves(count: number): Promise<boolean> {
    const { client } = this.front;
    const former = this.shelves;
    if (count === former || this.budget) return false;
    this.shelves = count;
    if (count > 0) client.sync(scopeOfShelves(count));
    for (const tab of this.tabs) tab.watchShelves(count);
    if (former > 0) await this.#evict(scopeOfShelves(former));
    return true;
  }

  /** Call it before `repeatScopes`, which adds those again that the app has added since. */
  async repeatEvictions(): Promise<void> {
    for (const scope of this.#evictedInOutage.splice(0)) await this.front.client.sync(scope).evict();
  }

  /** The storage lacks a scope if it is new, or if a kill came before the scope was stored. */
  repeatScopes(): void {
    if (this.budget) return;
    for (const name of this.scopes) this.front.client.sync(scopes[name]);
    if (this.shelves > 0) this.front.client.sync(scopeOfShelves(this.shelves));
  }

  /** Only before the device's first write. */
  async install(hasStreams: boolean): Promise<void> {
    this.device.storage = memoryStorage();
    this.device.hasStreams = hasStreams;
    await this.changeTabs('loses all tabs');
    this.repeatScopes();
  }

  /** Slows the line down. @returns whether a part of a load has come */
  async beginLoad(): Promise<boolean> {
    const loading = () => this.front.client.status.get().loading;
    const deadline = this.#world.now + 15_000;
    this.uplink.slowDown();
    await this.#world.until(() => loading()?.loaded !== 0 || this.#world.now > deadline);
    return Boolean(loading()?.loaded);
  }

  async endLoad(): Promise<void> {
    if (this.outages.isBroken) return;
    const failed = (error: unknown) =>
      isOfMissingChunk(error) || this.#recorder.fault('out of sync', `synced() of ${this.device.name}: ${error}`);
    await this.#world.within(5 * 60_000, this.front.client.synced()).catch(failed);
  }

  /** @returns undefined if a broken storage does not take the file, or a chunk is missing */
  async addFile(file: File): Promise<unknown> {
    const askedAt = this.#world.now;
    return await this.front.client.files.add(file).catch((error: unknown) => {
      if (isOfMissingChunk(error)) return;
      if (!this.outages.wasOnSince(askedAt) || !isStorageFailure(error)) throw error;
    });
  }

  /** @param place among the unsent writes */
  async cancel(place: number): Promise<boolean> {
    const { front } = this;
    const entry = front.client.status.get().unsent.at(place);
    const write = entry && this.#recorder.write(numberType.parse(entry.variables));
    if (!entry || !write) return false;
    const askedAt = this.#world.now;
    write.cancellation ??= 'asked';
    const isCancelled = await entry.cancel().catch((error: unknown) => {
      // A client that is closed while it waits for the server cannot tell the outcome, and says so.
      if (this.#closedTabs.has(front) && String(error).includes('before the mutation was cancelled')) return undefined;
      if (this.outages.wasOnSince(askedAt) && isStorageFailure(error)) return undefined;
      throw error;
    });
    if (isCancelled === undefined) return false;
    this.#recorder.note(this.device.name, () => `cancels write ${write.number}: ${isCancelled}`);
    if (write.cancellation === 'asked') write.cancellation = isCancelled ? 'done' : 'too late';
    return isCancelled;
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
      await this.#needingStorage(entry.dismiss());
    }
    return refused.length > 0;
  }

  async #evict(scope: Parameters<Client['sync']>[0]): Promise<void> {
    if (this.outages.isOn) this.#evictedInOutage.push(scope);
    await this.#needingStorage(this.front.client.sync(scope).evict());
  }

  /** During an outage, such a call may hang, or fail with `STORAGE_FAILED`. */
  async #needingStorage(call: Promise<void>): Promise<void> {
    if (!this.outages.isOn) return await call;
    const excused = call.catch((error: unknown) => {
      if (!isStorageFailure(error))
        this.#recorder.fault('failed step', `a call of ${this.device.name} throws ${error}`);
    });
    await Promise.race([excused, this.#world.pass(patienceMilliseconds)]);
  }

  #open(): AppTab {
    const tab = new AppTab(this.device, this.#recorder, this.stored, this.#setup, this.outages);
    for (const name of this.scopes) tab.watchList(name);
    tab.watchShelves(this.shelves);
    return tab;
  }
}
