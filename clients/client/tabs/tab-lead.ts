/** Connects the machine of transitions.ts to the storage, the other tabs, the page and a timer. */
import { ignore } from '../../../common/ignore.ts';
import { newKey } from '../../connection/random.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import type { Log, LogEntry } from '../api/types.ts';
import { Machine } from '../machines/machine.ts';
import {
  type LeadMessage,
  opening,
  roleOf,
  type TabEffect,
  type TabEvent,
  type TabState,
  transition,
} from './transitions.ts';

const leaderKey = 'leader';
const pingMilliseconds = 1_000;

export interface TabLeadOptions<Message> {
  readonly storage: DeviceStorage;
  /** Names the channel, so it must be the same in all tabs of the store. */
  readonly name: string;
  readonly signal: AbortSignal;
  readonly log?: Log | undefined;
  /** This tab or another one has taken the lead. */
  changed(): void;
  /** Gets the messages of other tabs that are not about the lead. */
  hear(message: Message): void;
}

/** Two such entries each second would bury the others in a trace. */
const isHeartbeat = ({ from, event, to }: LogEntry): boolean => from === to && ['tick', 'ping', 'pong'].includes(event);

export class TabLead<Message extends object> {
  readonly tell: TellTabs<Message | LeadMessage>;
  /** The entry that the storage has while this tab leads. */
  readonly entry: { readonly key: string; readonly tab: string } = { key: leaderKey, tab: newKey() };
  readonly #options: TabLeadOptions<Message>;
  readonly #machine: Machine<TabState, TabEvent, TabEffect>;
  #lastClaim: Promise<void> | undefined;

  constructor(options: TabLeadOptions<Message>) {
    const { name, signal, log } = options;
    this.#options = options;
    this.#machine = new Machine({
      name: 'tab',
      initial: opening,
      log: log && ((entry) => isHeartbeat(entry) || log(entry)),
      transition,
      perform: (effect) => this.#perform(effect),
    });
    this.tell = joinTabs<Message | LeadMessage>(
      `tideline device ${name}`,
      (message) => (typeof message === 'object' ? options.hear(message) : this.#send(message)),
      signal,
    );
    const timer = setInterval(() => this.#send('tick'), pingMilliseconds);
    // The timer must not keep Node running.
    timer.unref?.();
    globalThis.document?.addEventListener('visibilitychange', () => document.hidden || this.#send('shown'), { signal });
    globalThis.addEventListener?.('pagehide', () => this.#send('pageHidden'), { signal });
    signal.addEventListener('abort', () => {
      clearInterval(timer);
      this.#send('close');
    });
  }

  get isLeader(): boolean {
    return roleOf(this.#machine.state) === 'leader';
  }

  /** False until this tab has led or followed for the first time. */
  get isDecided(): boolean {
    return roleOf(this.#machine.state) !== 'undecided';
  }

  /** Takes the lead, or joins the claim that is under way. It never rejects, and stays pending if the storage hangs. */
  async claim(): Promise<void> {
    this.#send('claim');
    do await this.#lastClaim;
    while (this.#machine.state.kind === 'claiming');
  }

  #send(kind: TabEvent['kind']): void {
    this.#machine.send({ kind });
  }

  #perform(effect: TabEffect): void {
    if (effect.kind === 'tell') this.tell(effect.message);
    else if (effect.kind === 'storeClaim') this.#lastClaim = this.#storeClaim();
    else if (effect.kind === 'readEntry') void this.#readEntry();
    else this.#options.changed();
  }

  /** A tab whose storage fails leads all the same, as it must still sync and send what it has in memory. */
  async #storeClaim(): Promise<void> {
    await this.#options.storage.update([], () => new Map([[leaderKey, this.entry.tab]])).catch(ignore);
    this.#send('claimEnded');
  }

  /** The tab keeps its role if the entry is missing or unreadable. */
  async #readEntry(): Promise<void> {
    const found = await this.#options.storage.read(leaderKey).catch(ignore);
    if (found?.has(leaderKey)) this.#send(found.get(leaderKey) === this.entry.tab ? 'ownEntryRead' : 'otherEntryRead');
  }
}
