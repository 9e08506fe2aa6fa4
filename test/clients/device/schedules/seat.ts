/** A member, their device, and its tabs. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createClient, memoryStorage } from '../../../../clients/client/client.ts';
import type { DeviceStorage } from '../../../../clients/storage/storage.ts';
import type { Member } from '../../adapters/members.ts';
import type { Device } from '../site.ts';
import type { Judge } from './judge.ts';
import { type Filter, Tab } from './tab.ts';

const never = () => new Promise<never>(() => {});

/** Takes its time and copies values, as a disk does. Once the signal ends, calls stop wherever they are. */
function mounted(disk: DeviceStorage, killed: AbortSignal): DeviceStorage {
  const turn = () => nextTurn().then(() => (killed.aborted ? never() : undefined));
  const slowly = <Result>(work: () => Promise<Result>) => turn().then(work).finally(turn);
  return {
    read: (prefix) => slowly(async () => structuredClone(await disk.read(prefix))),
    update: (keys, change) =>
      slowly(() => disk.update(keys, (found) => structuredClone(change(structuredClone(found))))),
    onEnd: () => undefined,
  };
}

export class Seat {
  readonly member: Member;
  readonly device: Device;
  readonly disk = memoryStorage();
  readonly tabs: Tab[] = [];
  /** The weights of its votes whose mutations have resolved. */
  readonly stored: number[] = [];
  /** The scopes that it has added and not evicted. */
  readonly scopes = new Set<Filter>();
  wasExpelled = false;
  readonly #judge: Judge;
  readonly #now: () => number;
  #killed = new AbortController();

  constructor(member: Member, device: Device, judge: Judge, now: () => number) {
    this.member = member;
    this.device = device;
    this.#judge = judge;
    this.#now = now;
  }

  start(tabs: number): void {
    this.#killed = new AbortController();
    this.device.storage = mounted(this.disk, this.#killed.signal);
    for (let at = 0; at < tabs; at += 1) this.#open(at);
  }

  async reload(tab: Tab): Promise<void> {
    await tab.client.close();
    this.#open(this.tabs.indexOf(tab));
  }

  /** From now on, its clients reach neither the disk nor, as they get no token, the server. */
  kill(): void {
    this.#killed.abort();
    for (const socket of this.device.sockets.splice(0)) socket.terminate();
    for (const tab of this.tabs.splice(0)) {
      tab.stopWatching();
      void tab.client.close();
      void tab.client.connection.dispose();
    }
  }

  #open(at: number): void {
    const { signal } = this.#killed;
    const accessToken = () => (signal.aborted ? never() : this.device.token);
    const client = createClient({ ...this.device.options, accessToken });
    const tab = new Tab(`${this.member.name}.${at}`, client, this.#judge, this.stored, this.#now);
    for (const filter of this.scopes) tab.watch(filter);
    this.tabs[at] = tab;
  }
}
