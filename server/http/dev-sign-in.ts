/** The route at which the console trades the ticket in the link of `tideline dev` for the admin secret. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { answerError, answerJson } from '../../common/http/answers.ts';
import { isRecord } from '../../common/is-record.ts';
import { isFromOwnMachine, isOfOwnPage } from './proposed-collections.ts';
import { readJson } from './request-body.ts';

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();

export const devSignInHandler =
  (ticket: string, adminSecret: string | undefined) =>
  async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (!isFromOwnMachine(request.socket.remoteAddress, request.headers) || !isOfOwnPage(request))
      return answerError(response, 'FORBIDDEN', "the link signs in only the console on the server's own machine");
    const body = await readJson(request, response, () => true).catch(() => undefined);
    const given = isRecord(body) && typeof body.ticket === 'string' ? body.ticket : '';
    if (!timingSafeEqual(digestOf(given), digestOf(ticket)))
      return answerError(response, 'FORBIDDEN', 'the link is outdated: use the one that tideline dev has printed last');
    response.setHeader('Cache-Control', 'no-store');
    answerJson(response, 200, { secret: adminSecret });
  };
