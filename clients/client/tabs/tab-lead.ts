/**
 * V6. One tab of a store syncs and sends: the one that claimed the lead last. A tab claims it when it opens or comes to
 * the front, and when the leader has left or does not answer. A Web Lock would stay with a frozen tab.
 */
import { newKey } from '../../connection/random.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';

const leaderKey = 'leader';
const pingMilliseconds = 1_000;
const mostMissedPings = 3;

type Signal = 'claimed' | 'left' | 'ping' | 'pong';

export interface TabLeadOptions<Message> {
  readonly storage: DeviceStorage;
  /** The same in all tabs of the store. */
  readonly name: string;
  readonly signal: AbortSignal;
  /** Some tab has taken the lead. */
  changed(): void;
  hear(message: Message): void;
}

export class TabLead<Message extends object> {
  isLeader = false;
  /** False until the first claim is made. */
  isDecided = false;
  readonly tell: TellTabs<Message | Signal>;
  readonly #options: TabLeadOptions<Message>;
  readonly #tab = newKey();
  #missedPings = 0;

  constructor(options: TabLeadOptions<Message>) {
    const { name, signal } = options;
    this.#options = options;
    this.tell = joinTabs<Message | Signal>(`tideline device ${name}`, (message) => this.#hear(message), signal);
    const timer = setInterval(() => this.#ping(), pingMilliseconds);
    // Node may end meanwhile.
    timer.unref?.();
    const leave = () => this.isLeader && this.tell('left');
    const shown = () => document.hidden || this.isLeader || void this.claim();
    globalThis.document?.addEventListener('visibilitychange', shown, { signal });
    globalThis.addEventListener?.('pagehide', leave, { signal });
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      leave();
    });
  }

  /** The entry that the storage has while this tab leads. */
  get entry(): { readonly key: string; readonly tab: string } {
    return { key: leaderKey, tab: this.#tab };
  }

  /** A tab whose storage fails leads all the same. */
  async claim(): Promise<void> {
    await this.#options.storage.update([], () => new Map([[leaderKey, this.#tab]])).catch(() => undefined);
    this.tell(this.#options.signal.aborted ? 'left' : 'claimed');
    this.#become(true);
  }

  #ping(): void {
    if (this.isLeader) return;
    if (this.#missedPings++ === mostMissedPings) void this.claim();
    else this.tell('ping');
  }

  #hear(message: Message | Signal): void {
    if (typeof message === 'object') this.#options.hear(message);
    else if (message === 'pong') this.#missedPings = 0;
    else if (message === 'ping' && this.isLeader) this.tell('pong');
    else if (message === 'left' && !this.isLeader) void this.claim();
    else if (message === 'claimed') void this.#look();
  }

  /** The storage decides between claims that cross. */
  async #look(): Promise<void> {
    const found = await this.#options.storage.read(leaderKey).catch(() => undefined);
    if (found?.has(leaderKey)) this.#become(found.get(leaderKey) === this.#tab);
  }

  #become(isLeader: boolean): void {
    this.isLeader = isLeader;
    this.isDecided = true;
    this.#missedPings = 0;
    this.#options.changed();
  }
}
