/** The user of a navigation schedule, with up to three tabs on one device. */
import type { AutoSyncBudget, Client, Result } from '../../../clients/client/api/types.ts';
import type { Device, Tab } from '../device.ts';
import type { Outcome } from '../model/journal.ts';
import { judgeResult, outcomeOnDevice } from '../model/storage.ts';
import { isOfMissingChunk } from '../platform/downloads.ts';
import type { Breakdown } from '../storage/draw.ts';
import { Outages } from '../storage/outages.ts';
import { World } from '../world.ts';
import { resolvers } from './app.ts';
import { type Edit, type LineEvent, shownMark, type TabEvent, type Way } from './draw.ts';
import type { Answer, Judge } from './judge.ts';

interface Mounted {
  readonly screen: string;
  result?: Result;
}

interface AppTab extends Tab {
  mounted?: Mounted;
  unmount?: () => void;
  /** The numbers of the writes whose calls have not resolved. */
  readonly unanswered: Set<number>;
  readonly openedAt: number;
  /** From this time on, the tab has had the code that stores a query. */
  hasEngineSince: number;
}

const mostTabs = 3;

/** A tab that is killed sooner after a visit may not have stored its query. */
const storingMilliseconds = 200;

/** Outlasts a client's patience with a silent line, and its next pause. */
const patienceMilliseconds = 60_000;

/** So long, the queries of a killed tab count as mounted. */
const leaseMilliseconds = 190_000;

export const messagesIn = (data: unknown): readonly string[] =>
  JSON.stringify([data]).match(/(?<="_id":")m\d+(?=")/g) ?? [];

export class User {
  readonly device: Device;
  readonly outages: Outages;
  /** The screens that the device must keep if its budget allows, with the time of their last visit. */
  readonly visited = new Map<string, number>();
  /** The device may have stored these screens wholly, in part or not at all. */
  readonly visitedInOutage: string[] = [];
  /** By the number of a write, what the user was told. */
  readonly writes = new Map<number, Outcome>();
  /** By this time, the client has noticed all silent lines and killed tabs. */
  calmAt = 0;
  readonly #budget: AutoSyncBudget;
  readonly #judge: Judge;
  #front: AppTab;
  readonly #others: AppTab[] = [];
  #shownMessages: readonly string[] = [];

  constructor(device: Device, budget: AutoSyncBudget, judge: Judge) {
    this.device = device;
    this.#budget = budget;
    this.#judge = judge;
    this.outages = new Outages(World.present, device, ({ kind, text }) => judge.fault(kind, text));
    this.#front = this.#openTab();
  }

  get client(): Client {
    return this.#front.client;
  }

  get mounted(): readonly Mounted[] {
    return [this.#front, ...this.#others].flatMap(({ mounted }) => mounted ?? []);
  }

  get unanswered(): readonly number[] {
    return [this.#front, ...this.#others].flatMap(({ unanswered }) => [...unanswered]);
  }

  visit(screen: string, way: Way): void {
    if (this.outages.isOn) this.visitedInOutage.push(screen);
    else this.visited.set(screen, World.present.now);
    if (way === 'execute') void this.read(screen);
    else if (way === 'preload') void this.preload(screen);
    else this.#mount(screen, way === 'partial watch');
  }

  async read(screen: string): Promise<Answer> {
    const tab = this.#front;
    const answer = { screen, result: await tab.client.execute(screen) };
    this.#see(answer);
    return answer;
  }

  /** @returns false if the screen does not fit, or the storage fails */
  preload(screen: string): Promise<boolean> {
    const askedAt = World.present.now;
    const refused = (error: Error & { readonly code?: string }) => {
      const isTooLarge = error.code === 'PAYLOAD_TOO_LARGE' && Object.keys(this.#budget).length > 0;
      const isUnstored = error.code === 'STORAGE_FAILED' && this.outages.wasOnSince(askedAt);
      if (isOfMissingChunk(error)) this.visited.delete(screen);
      else if (!isTooLarge && !isUnstored) this.#judge.fault('failed preload', `${screen} gets ${error}`);
      return false;
    };
    return this.client.preload(screen).then(() => true, refused);
  }

  /** @returns undefined if there is no message to edit */
  async write({ field, place }: Edit, number: number, among = this.#shownMessages): Promise<Result | undefined> {
    const id = among[place % among.length];
    if (id === undefined) return undefined;
    this.#judge.noteOwnWrite();
    return await this.#mutate(number, `${field.replace(shownMark, `"${id}"`)} { __typename }`);
  }

  /** A write that no server has a reason to refuse, and that changes no screen. */
  probe(number: number): Promise<Result> {
    return this.#mutate(number, '');
  }

  async #mutate(number: number, edit: string): Promise<Result> {
    const mutation = `mutation ($number: Int) { ${edit} createReceipt(receipt: { number: $number }) { __typename } }`;
    const { client, unanswered } = this.#front;
    this.writes.set(number, 'unknown');
    unanswered.add(number);
    const result = await client.execute(mutation, { number });
    unanswered.delete(number);
    World.present.trace.add('user', () => `* write ${number} gets ${JSON.stringify(result)}`);
    for (const { kind, text } of judgeResult(`write ${number}`, Boolean(result.extensions.pending), result.errors))
      this.#judge.fault(kind, text);
    if (this.writes.get(number) === 'unknown') this.writes.set(number, outcomeOnDevice(result.errors));
    return result;
  }

  /** Takes note of the refused writes. */
  async dismiss(): Promise<void> {
    for (const { variables, dismiss } of this.client.status.get().refused) {
      this.writes.set(Number(variables.number), 'failed');
      await dismiss();
    }
  }

  async evict(place: number): Promise<boolean> {
    const id = this.#shownMessages[place % this.#shownMessages.length];
    if (id === undefined || this.outages.isOn || !(await this.client.evict('messages', id))) return false;
    // The user cannot tell which screens had the message among their spare rows.
    for (const screen of this.visited.keys())
      if (!this.mounted.some((one) => one.screen === screen)) this.visited.delete(screen);
    const stored = JSON.stringify([...(await this.device.storage.read(''))]);
    if (this.device.line.isCut && stored.includes(`~${id}.`)) this.#judge.fault('not evicted', `the storage has ${id}`);
    return true;
  }

  /** @returns false if the storage has no fault */
  healStorage(): boolean {
    if (this.outages.isBroken) this.#disturb(patienceMilliseconds);
    return this.outages.heal();
  }

  changeLine(event: LineEvent): void {
    const { device } = this;
    if (event === 'hang') this.#disturb(patienceMilliseconds);
    if (event === 'offline') device.goOffline();
    else if (event === 'online') device.goOnline();
    else if (event === 'slow') device.line.delay(150);
    else device.line[event]();
  }

  changeTabs(event: TabEvent): void {
    if (event === 'open' || event === 'switch') this.#others.push(this.#front);
    else {
      this.#front[event === 'kill' ? 'kill' : 'leave']();
      if (event === 'kill' && this.#budget.queries) this.#disturb(leaseMilliseconds);
      this.#forgetUnstoredVisits([this.#front]);
    }
    const next = event === 'open' && this.#others.length < mostTabs ? undefined : this.#others.shift();
    this.#front = next ?? this.#openTab();
  }

  breakStorage(breakdown: Breakdown): void {
    // To make room, the client gives up kept queries.
    if (breakdown.fault === 'is full') this.visited.clear();
    this.#forgetUnstoredVisits([this.#front, ...this.#others]);
    if (breakdown.onset === 'page load' && breakdown.reach === 'one tab') this.changeTabs('open');
    else if (breakdown.onset === 'page load') this.crash();
    this.outages.begin(breakdown, this.#front);
  }

  /** A restart of a device that is not at rest. */
  crash(): void {
    if (this.#budget.queries) this.#disturb(leaseMilliseconds);
    this.#forgetUnstoredVisits([this.#front, ...this.#others]);
    this.restart();
  }

  restart(): void {
    for (const tab of [this.#front, ...this.#others.splice(0)]) tab.kill();
    this.#front = this.#openTab();
  }

  #forgetUnstoredVisits(endingTabs: readonly AppTab[]): void {
    const storedUntil = World.present.now - storingMilliseconds;
    const withoutEngine = endingTabs.filter(({ hasEngineSince }) => hasEngineSince > storedUntil);
    const time = Math.min(storedUntil, ...withoutEngine.map(({ openedAt }) => openedAt - 1));
    for (const [screen, at] of this.visited) if (at > time) this.visited.delete(screen);
  }

  #disturb(milliseconds: number): void {
    this.calmAt = Math.max(this.calmAt, World.present.now + milliseconds);
  }

  #openTab(): AppTab {
    const tab = this.device.openTracedTab({ autoSync: this.#budget, resolvers });
    this.outages.follow(tab);
    const world = World.present;
    const hasEngineSince = world.lateChunks ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
    const appTab: AppTab = { ...tab, unanswered: new Set(), openedAt: world.now, hasEngineSince };
    tab.client.status.subscribe(() => {
      if (tab.client.status.get().storage === 'ready')
        appTab.hasEngineSince = Math.min(appTab.hasEngineSince, world.now);
    });
    return appTab;
  }

  #mount(screen: string, partial: boolean): void {
    const tab = this.#front;
    const mounted: Mounted = { screen };
    const show = (result: Result) => {
      mounted.result = result;
      this.#see({ screen, result, allowsPartial: partial });
    };
    tab.unmount?.();
    tab.mounted = mounted;
    tab.unmount = tab.client.watch(screen, {}, show, { partial });
  }

  #see(answer: Answer): void {
    const shown = messagesIn(answer.result.data);
    if (shown.length > 0) this.#shownMessages = shown;
    World.present.trace.add('user', () => `* ${answer.screen} gets ${JSON.stringify(answer.result)}`);
    this.#judge.addAnswer(answer, this.outages.isOn);
  }
}
