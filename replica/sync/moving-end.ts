/** The end of a log that others keep writing to. A distant reader may never get an empty page of it. */
import type { Head } from '../crdt/version.ts';
import type { Log } from '../log/log.ts';

/** Most logs end within so many pages, and then nobody has to ask for the end. */
const pagesBetweenQuestions = 4;

export class MovingEnd {
  readonly #log: Pick<Log, 'head'>;
  #pages = 0;
  #end: Head | undefined;

  constructor(log: Pick<Log, 'head'>) {
    this.#log = log;
  }

  /** Call it after each page. @returns whether the reader has come to where the log ended a few pages ago */
  async isReachedAt({ log, position }: Head): Promise<boolean> {
    this.#pages += 1;
    if (this.#end?.log === log && position >= this.#end.position) return true;
    if (this.#pages % pagesBetweenQuestions === 0) this.#end = await this.#log.head();
    return false;
  }
}
