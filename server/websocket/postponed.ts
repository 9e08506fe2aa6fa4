/**
 * In a crowded presence room, the answer to `setPresence` waits for the next message to its connection, usually the
 * room's event: a system call costs more than the mutation itself. The wait and the waiting text are bounded.
 */
import { presenceLimits } from '../../common/limits/presence.ts';

const none: readonly string[] = [];

export class PostponedAnswers {
  readonly #due: () => void;
  /** How the messages of the newest move begin. */
  #head: string | undefined;
  #texts: string[] = [];
  #characters = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param due is called if nothing has taken the answers in time */
  constructor(due: () => void) {
    this.#due = due;
  }

  /** Lets the messages of this operation wait. */
  expect(id: string): void {
    this.#head = `{"id":${JSON.stringify(id)},`;
    this.#timer ??= setTimeout(this.#due, presenceLimits.postponedAnswerMilliseconds).unref();
  }

  /** @returns false if the message must be sent now */
  keep(text: string): boolean {
    if (this.#head === undefined || !text.startsWith(this.#head)) return false;
    if (this.#characters + text.length > presenceLimits.postponedAnswerCharacters) return false;
    this.#characters += text.length;
    this.#texts.push(text);
    return true;
  }

  /** @returns the messages that have waited, in their order */
  take(): readonly string[] {
    if (this.#timer === undefined) return none;
    const texts = this.#texts;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#head = undefined;
    this.#texts = [];
    this.#characters = 0;
    return texts;
  }
}
