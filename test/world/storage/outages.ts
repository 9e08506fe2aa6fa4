/**
 * Breaks and heals the storage of one device, and follows what its tabs say about it. An outage begins with a fault,
 * and ends once all tabs have called the healed storage ready. The judges excuse nothing outside an outage.
 */
import type { Device, Tab } from '../device.ts';
import type { Fault, Outage } from '../model/journal.ts';
import { judgeStatus } from '../model/storage.ts';
import type { World } from '../world.ts';
import type { Breakdown } from './draw.ts';

/** The client calls a storage hanging after about 4 seconds. */
const hangingMilliseconds = 10_000;
/** In this time, the last rejections reach their pages, and the tabs hear from each other. */
const lookMilliseconds = 1_000;

export class Outages {
  readonly all: Outage[] = [];
  readonly #world: World;
  readonly #device: Device;
  readonly #report: (fault: Fault) => void;
  readonly #tabs: Tab[] = [];
  #nextLook: Disposable | undefined;

  constructor(world: World, device: Device, report: (fault: Fault) => void) {
    this.#world = world;
    this.#device = device;
    this.#report = report;
  }

  get isOn(): boolean {
    return this.all.at(-1)?.until === Number.POSITIVE_INFINITY;
  }

  get isBroken(): boolean {
    return this.#device.disk.fault !== undefined;
  }

  /** Whether an outage has been on at any time since then. */
  wasOnSince(time: number): boolean {
    return this.all.some(({ until }) => until >= time);
  }

  /** Call it for each new tab. */
  follow(tab: Tab): void {
    const { status } = tab.client;
    this.#tabs.push(tab);
    status.subscribe(() => {
      if (this.isOn || !tab.page.process.isAlive || status.get().storage !== 'unavailable') return;
      this.#report({ kind: 'false alarm', text: `${tab.page.process.name} calls a sound storage unavailable` });
    });
  }

  begin({ fault, reach }: Breakdown, front: Tab): void {
    this.#nextLook?.[Symbol.dispose]();
    if (!this.isOn) this.all.push({ from: this.#world.now, until: Number.POSITIVE_INFINITY });
    this.#device.disk.fail(fault, reach === 'one tab' ? front.page : undefined);
  }

  /** @returns false if the storage has no fault */
  heal(): boolean {
    if (!this.isBroken) return false;
    this.#device.disk.heal();
    this.#lookLater();
    return true;
  }

  /** What the tabs' statuses do not say yet, although they should while the network works. */
  *wrongStatuses(): Generator<Fault> {
    for (const { client, page } of this.#openTabs()) {
      const { storage, error } = client.status.get();
      const hasFailed = this.#device.disk.hasFailed(page, hangingMilliseconds);
      const truth = { isBroken: this.isBroken, hasFailed };
      yield* judgeStatus(page.process.name, { storage, errorCode: error?.code }, truth);
    }
  }

  #openTabs(): readonly Tab[] {
    return this.#tabs.filter(({ page }) => page.process.isAlive);
  }

  #lookLater(): void {
    this.#nextLook = this.#world.scheduler.after(lookMilliseconds, () => {
      const outage = this.all.at(-1);
      const isOver = this.#openTabs().every(({ client }) => client.status.get().storage === 'ready');
      if (outage && isOver) outage.until = this.#world.now;
      else this.#lookLater();
    });
  }
}
