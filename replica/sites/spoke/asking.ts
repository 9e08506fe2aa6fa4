/** Writes this replica's questions about tokens to the log, for the replica that is connected to the hub (S19). */
import { TidelineError } from '../../../common/errors.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { pause } from '../../environment/timers.ts';
import type { OwnSite } from '../connection/site.ts';
import { questionsKey } from '../questions.ts';
import type { Writer } from './adoption.ts';
import { writeCommand } from './commands.ts';

interface Question {
  /** The requests that wait for its answer. */
  askers: number;
  askedAt: number;
}

type Site = Pick<OwnSite, 'link' | 'timers' | 'logger'> & { readonly replica: Writer };

export class Asking {
  readonly #site: Site;
  readonly #open = new Map<string, Question>();
  #isRunning = false;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Asks again and again, as no bridge may be there to hear it. */
  ask(token: string): Disposable {
    const question = this.#open.getOrInsertComputed(token, () => ({ askers: 0, askedAt: 0 }));
    question.askers += 1;
    if (!this.#isRunning) void this.#run();
    return { [Symbol.dispose]: () => --question.askers === 0 && this.#open.delete(token) };
  }

  async #run(): Promise<void> {
    const { link, timers, logger, replica } = this.#site;
    this.#isRunning = true;
    while (this.#open.size > 0 && !link.isClosed) {
      const due = link.kind === 'attached' ? this.#due() : [];
      try {
        if (due.length > 0) await writeCommand(replica, questionsKey, { tokens: due.join(' ') });
      } catch (error) {
        if (!(error instanceof TidelineError)) logger.error({ err: error }, 'a question to the hub failed');
      }
      await pause(timers, siteLimits.questionMilliseconds);
    }
    this.#isRunning = false;
  }

  #due(): readonly string[] {
    const now = this.#site.timers.now();
    const isDue = ({ askedAt }: Question) => Math.abs(now - askedAt) >= siteLimits.questionAgainMilliseconds;
    const due = [...this.#open].filter(([, question]) => isDue(question)).slice(0, siteLimits.questions);
    for (const [, question] of due) question.askedAt = now;
    return due.map(([token]) => token);
  }
}
