/**
 * At the first start in a browser, the first queries leave before the storage is open, and briefly have the network to
 * themselves. A download saturates a slow network, and each round trip would wait behind it.
 */
import { ignore } from '../../../common/ignore.ts';
import { hasLocalStorage } from '../../storage/local-items.ts';
import { hasVisited, markVisit } from '../../storage/visit-mark.ts';

/** The longest waits of the downloads, from the module's load on: for a first query, and for the queries' answers. */
const milliseconds = { untilQuery: 100, untilAnswers: 1_500 };

export class FirstVisit {
  /** Resolves once the later chunks may be downloaded. */
  readonly downloads: Promise<void>;
  #allow: () => void = ignore;
  #unanswered = 0;
  #hasEnded = false;

  /** @returns undefined once a session has opened in this browser, and without `localStorage` */
  static begin(): FirstVisit | undefined {
    return hasLocalStorage() && !hasVisited() ? new FirstVisit() : undefined;
  }

  private constructor() {
    this.downloads = new Promise((resolve) => {
      this.#allow = resolve;
    });
    setTimeout(() => this.#allowIfIdle(), milliseconds.untilQuery);
    setTimeout(this.#allow, milliseconds.untilAnswers);
  }

  /** Holds the downloads back until this answer is in. */
  async favour(answer: Promise<unknown>): Promise<void> {
    this.#unanswered += 1;
    await answer.catch(ignore);
    this.#unanswered -= 1;
    this.#allowIfIdle();
  }

  /** For a call that needs the engine. */
  allowDownloads(): void {
    this.#allow();
  }

  /** Call it once a session has opened in a lasting storage. */
  end(): void {
    if (!this.#hasEnded) markVisit();
    this.#hasEnded = true;
  }

  #allowIfIdle(): void {
    if (this.#unanswered === 0) this.#allow();
  }
}
