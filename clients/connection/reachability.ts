/**
 * Tracks whether the server answers. A browser that says it is online may be behind a captive portal, so only a
 * response from Tideline counts. If the browser says that it is offline, its running requests are lost.
 */

export class Reachability {
  readonly #changed: (isConnected: boolean) => void;
  readonly #cuts = new Set<() => void>();

  constructor(changed: (isConnected: boolean) => void) {
    this.#changed = changed;
  }

  answered(): void {
    this.#changed(true);
  }

  lost(): void {
    this.#changed(false);
  }

  /**
   * @param cut ends a request or a WebSocket when the browser goes offline
   * @returns a function to call once that has ended by itself
   */
  watch(cut: () => void): () => void {
    this.#cuts.add(cut);
    // Node and React Native have no events of the network.
    globalThis.addEventListener?.('offline', this.cut);
    return () => void this.#cuts.delete(cut);
  }

  dispose(): void {
    globalThis.removeEventListener?.('offline', this.cut);
    this.lost();
  }

  /** Ends all requests and WebSockets that are under way. */
  readonly cut = (): void => {
    this.lost();
    for (const cut of [...this.#cuts]) cut();
  };
}
