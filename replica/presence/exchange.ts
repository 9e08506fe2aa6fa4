/**
 * The exchange of presence with the other replicas of a site. Only the replica that has a member's connection changes
 * that member, so nothing has to be merged.
 * - Changes go out in at most 20 numbered messages a second for each replica. Heartbeats reveal that the last was lost.
 * - A replica's members are removed when it says goodbye, or is silent for logLimits.silentHeartbeats.
 * - The first event of a room waits for the members of the other replicas, but only briefly.
 *
 * With one channel for all, each replica would parse every move in the site. With one for each room, changes could not
 * be batched. With expiring keys, each move would be a write to the Redis that holds the log.
 */
import { isUndecodable } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import { presenceLimits } from '../../common/limits/presence.ts';
import type { Timers } from '../environment/timers.ts';
import type { OpenPresenceChannel, PresenceChannel } from '../gossip/presence-channel.ts';
import { type Content, decodeMessage, encodeMessage, type Message } from './messages.ts';
import { Pacer } from './pacer.ts';
import { Peer } from './peer.ts';
import type { Rooms, RoomsObserver } from './rooms.ts';

export interface ExchangeOptions {
  /** Of this replica, and new at each start. */
  readonly name: string;
  readonly rooms: Rooms;
  readonly timers: Timers;
  readonly openChannel: OpenPresenceChannel;
}

/** A replica that has missed more heartbeats is not waited for. */
const awaitedSilence = 2;

export class Exchange implements RoomsObserver {
  readonly counters = { messagesSent: 0, gaps: 0, malformedMessages: 0 };
  readonly #options: ExchangeOptions;
  readonly #peers = new Map<string, Peer>();
  /** The peers that were asked to start over since the last heartbeat. */
  readonly #asked = new Set<Peer>();
  readonly #waitsByRoom = new Map<string, { readonly ended: Promise<void>; end(): void }>();
  readonly #pacer: Pacer;
  /** Opened by the first member or reader, so that a site without any pays nothing. */
  #channel: PresenceChannel | undefined;
  #heartbeat: Disposable | undefined;
  /** Runs while other replicas may not have made themselves known yet. */
  #greeting: Disposable | undefined;
  #number = 0;
  #isClosed = false;

  constructor(options: ExchangeOptions) {
    this.#options = options;
    this.#pacer = new Pacer(options.timers, () => this.#sendUnsent());
  }

  get peers(): number {
    return this.#peers.size;
  }

  changed(room: string, key: string): void {
    this.#start();
    for (const peer of this.#peers.values()) peer.memberChanged(room, key);
    this.#sendSoon();
  }

  readingChanged(room: string): void {
    this.#start();
    for (const peer of this.#peers.values()) peer.readingChanged(room);
    this.#sendSoon();
  }

  /** Resolves once a room that is read has the members of the other replicas, or has waited too long for them. */
  whenWhole(room: string): Promise<void> {
    if (this.#isWhole(room)) return Promise.resolve();
    const known = this.#waitsByRoom.get(room);
    if (known !== undefined) return known.ended;
    let end = () => {};
    const ended = new Promise<void>((resolve) => {
      const timer = this.#options.timers.after(presenceLimits.presenceAnswerMilliseconds, () => end());
      end = () => {
        timer[Symbol.dispose]();
        this.#waitsByRoom.delete(room);
        resolve();
      };
    });
    this.#waitsByRoom.set(room, { ended, end });
    return ended;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#send(undefined, { kind: 'goodbye' });
    this.#isClosed = true;
    for (const timer of [this.#pacer, this.#heartbeat, this.#greeting]) timer?.[Symbol.dispose]();
    this.#greeting = undefined;
    this.#peers.clear();
    this.#endWaits();
    await this.#channel?.close();
  }

  #start(): void {
    if (this.#channel !== undefined || this.#isClosed) return;
    const { name, openChannel, timers } = this.#options;
    this.#channel = openChannel(name, {
      received: (bytes) => this.#received(bytes),
      connected: () => {
        if (this.#greeting !== undefined) this.#greetFor(presenceLimits.presenceGreetingMilliseconds);
        this.#sendHeartbeat();
      },
    });
    this.#greetFor(presenceLimits.presenceAnswerMilliseconds);
    this.#heartbeat = timers.after(logLimits.heartbeatMilliseconds, () => this.#beat());
  }

  #greetFor(milliseconds: number): void {
    this.#greeting?.[Symbol.dispose]();
    this.#greeting = this.#options.timers.after(milliseconds, () => {
      this.#greeting = undefined;
      this.#endWaits();
    });
  }

  /** Silence is counted in own heartbeats, so that a process that was itself stopped does not blame the others. */
  #beat(): void {
    this.#heartbeat = this.#options.timers.after(logLimits.heartbeatMilliseconds, () => this.#beat());
    this.#asked.clear();
    for (const [name, peer] of this.#peers) {
      peer.silence += 1;
      if (peer.silence > logLimits.silentHeartbeats) this.#forget(name);
    }
    this.#sendHeartbeat();
  }

  #sendHeartbeat(): void {
    this.#send(undefined, { kind: 'heartbeat', sent: Array.from(this.#peers, ([name, { sent }]) => [name, sent]) });
  }

  #received(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    const message = this.#decoded(bytes);
    if (message === undefined || message.from === this.#options.name) return;
    if (message.kind === 'goodbye') {
      this.#forget(message.from);
      return;
    }
    const peer = this.#peerOf(message.from);
    if (peer === undefined) return;
    peer.silence = 0;
    if (!this.#take(message, peer) && !this.#asked.has(peer)) {
      this.#asked.add(peer);
      this.counters.gaps += 1;
      this.#send(message.from, { kind: 'ask' });
    }
    this.#sendSoon();
  }

  #decoded(bytes: Uint8Array): Message | undefined {
    try {
      return decodeMessage(bytes);
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      this.counters.malformedMessages += 1;
      return undefined;
    }
  }

  /** @returns false if changes of the peer are missing */
  #take(message: Exclude<Message, { kind: 'goodbye' }>, peer: Peer): boolean {
    switch (message.kind) {
      case 'ask':
        peer.startOver();
        return true;
      case 'heartbeat':
        return !message.sent.some(([to, number]) => to === this.#options.name && number > peer.applied);
      case 'changes':
        if (!peer.apply(message)) return false;
        this.#endWaits(message.rooms.map(({ name }) => name));
        return true;
    }
  }

  #peerOf(name: string): Peer | undefined {
    if (!this.#peers.has(name) && this.#peers.size < presenceLimits.presencePeers)
      this.#peers.set(name, new Peer(name, this.#options.rooms));
    return this.#peers.get(name);
  }

  #forget(name: string): void {
    this.#peers.get(name)?.forget();
    this.#peers.delete(name);
    this.#endWaits();
  }

  #isWhole(room: string): boolean {
    if (this.#greeting !== undefined) return false;
    return [...this.#peers.values()].every((peer) => peer.silence > awaitedSilence || !peer.owes(room));
  }

  #endWaits(rooms: Iterable<string> = this.#waitsByRoom.keys()): void {
    for (const room of rooms) {
      const wait = this.#waitsByRoom.get(room);
      if (wait !== undefined && this.#isWhole(room)) wait.end();
    }
  }

  #sendSoon(): void {
    for (const peer of this.#peers.values()) if (peer.hasUnsent) this.#pacer.request();
  }

  /** @returns the pause */
  #sendUnsent(): number {
    for (const [name, peer] of this.#peers) {
      if (!peer.hasUnsent) continue;
      this.#number += 1;
      this.#send(name, peer.takeUnsent(this.#number));
    }
    this.#sendSoon();
    return presenceLimits.presencePauseMilliseconds[0];
  }

  #send(to: string | undefined, content: Content): void {
    if (this.#channel === undefined || this.#isClosed) return;
    this.counters.messagesSent += 1;
    this.#channel.send(to, encodeMessage(this.#options.name, content));
  }
}
