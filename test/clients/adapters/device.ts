import type { Proxy as Line } from '../../servers/proxy.ts';
import type { Destination } from '../../world/network/line.ts';
import { World } from '../../world/world.ts';

/** A device and its network, which reaches one replica, or none. */
export class Device {
  readonly #lines: readonly Line[];
  readonly #announceOnline: () => void;
  #replica = 0;

  /** @param lines one to each replica */
  constructor(lines: readonly Line[], announceOnline = () => {}) {
    this.#lines = lines;
    this.#announceOnline = announceOnline;
  }

  /** A device of the present world. */
  static open(...replicas: readonly Destination[]): Device {
    const world = World.present;
    const lines = replicas.map((replica) => world.openLine(replica));
    return new Device(lines, () => world.browser.announce('online'));
  }

  get url(): string {
    return `http://127.0.0.1:${this.#lines[this.#replica]?.port}/graphql`;
  }

  goOffline(): void {
    for (const line of this.#lines) line.cut();
  }

  goOnline(replica: number): void {
    this.goOffline();
    this.#replica = replica;
    this.#lines[replica]?.heal();
    this.#announceOnline();
  }

  /** From now on, requests arrive, but their answers do not. */
  loseAnswers(): void {
    this.#lines[this.#replica]?.freeze('answers');
  }
}
