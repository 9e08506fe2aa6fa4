/** The route by which the console saves a proposed definition. It exists only under `tideline dev`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { answerError, answerJson } from '../../common/http/answers.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { readJson } from './request-body.ts';

/** The name of the file that has the definition now, or why it was not saved. */
export type Saved = { readonly file: string } | { readonly problem: string };

export type SaveProposal = (proposal: unknown) => Promise<Saved>;

/** Other routes also admit pages on other ports of this machine, and CORS_ORIGINS. None of them may write source. */
function isOfOwnPage({ headers: { origin, host, 'sec-fetch-site': site } }: IncomingMessage): boolean {
  if (site !== undefined) return site === 'same-origin';
  return origin === undefined || (URL.canParse(origin) && new URL(origin).host === host);
}

export const proposalsHandler =
  (save: SaveProposal, definitions: Definitions) =>
  async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    // A form of another site cannot send this type, also in a browser that does not tell the origin.
    if (!isOfOwnPage(request) || !request.headers['content-type']?.startsWith('application/json'))
      return answerError(response, 'FORBIDDEN', "only this server's console saves definitions, as application/json");
    const proposal = await readJson(request, response, () => true).catch(() => undefined);
    const collection = String(Object(proposal).collection);
    // `tideline dev` sees only the keys in the file itself, not what it imports.
    const saved = definitions.get(collection)
      ? { problem: `${collection} has a definition already: change that one, or choose another name` }
      : await save(proposal);
    if ('file' in saved) answerJson(response, 201, saved);
    else answerError(response, 'BAD_USER_INPUT', saved.problem);
  };
