/** S19. Tells a spoke when the hub's log has all that a token shows. */
import { ReplicaBehindError, TokenUnreachableError } from '../../../common/errors.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { operationLimits } from '../../../common/limits/operations.ts';
import { decodeToken } from '../../names/causality-token.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { OwnSite } from '../connection/site.ts';
import { questionId } from '../questions.ts';
import type { Pages } from './pages.ts';

export class Answering {
  readonly #site: Pick<OwnSite, 'waits'>;
  readonly #prefix: Prefix;
  readonly #pages: Pages;
  readonly #open = new Set<string>();

  constructor(site: Pick<OwnSite, 'waits'>, prefix: Prefix, pages: Pages) {
    this.#site = site;
    this.#prefix = prefix;
    this.#pages = pages;
  }

  /** The spoke asks again if it gets no answer. @throws {BadUserInputError} it is no token */
  async answer(question: string): Promise<void> {
    const { openQuestions, questionCharacters } = siteLimits;
    if (this.#open.has(question) || this.#open.size >= openQuestions || question.length > questionCharacters) return;
    const token = decodeToken(question, 'a question of the spoke');
    this.#open.add(question);
    try {
      await this.#site.waits.until(token, operationLimits.tokenWaitMilliseconds);
      // Pages have no journaled writes.
      const { origins } = this.#prefix;
      if ([...token.journaled].every(([origin, number]) => number <= (origins.get(origin) ?? 0)))
        this.#pages.answer(questionId(question), true);
    } catch (error) {
      if (error instanceof TokenUnreachableError) this.#pages.answer(questionId(question), false);
      else if (!(error instanceof ReplicaBehindError)) throw error;
    } finally {
      this.#open.delete(question);
    }
  }
}
