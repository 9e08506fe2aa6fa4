/** S22. Tells the hub how many pages and listings the spoke has worked off, so that it sends further ones. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Wire } from '../connection/wire.ts';

/** Of what the hub sends ahead. An answer to each small page would double the messages that it handles. */
const untoldShare = 1 / 32;

export class Credit {
  readonly #wire: Wire;
  #messages = 0;
  #bytes = 0;

  constructor(wire: Wire) {
    this.#wire = wire;
  }

  took(bytes: number): void {
    const { unreadMessages, unreadBytes } = siteLimits;
    this.#messages += 1;
    this.#bytes += bytes;
    if (this.#messages < untoldShare * unreadMessages && this.#bytes < untoldShare * unreadBytes) return;
    this.#wire.send({ kind: 'took', messages: this.#messages });
    [this.#messages, this.#bytes] = [0, 0];
  }
}
