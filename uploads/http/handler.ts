/** Serves attachments over plain HTTP: uploads, resumable uploads, downloads and lists. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Principal } from '../../access/principal.ts';
import { answerError, answerThrown } from '../../common/http/answers.ts';
import { attachmentsPath, resumablePath } from '../records/attachments.ts';
import { DownloadHandler } from './download.ts';
import type { AttachmentsHandlerOptions } from './handler-options.ts';
import { answerList } from './list.ts';
import { ResumableHandler } from './resumable.ts';
import { answerUpload } from './upload.ts';

export type AttachmentsHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  principal: Principal,
) => Promise<void>;

/**
 * Answers a request at attachmentsPath or below. Never rejects.
 * Errors are sent as `{errors: [{message, extensions: {code}}]}`.
 */
export function attachmentsHandler(options: AttachmentsHandlerOptions): AttachmentsHandler {
  const resumable = new ResumableHandler(options);
  const downloads = new DownloadHandler(options);
  const answer: AttachmentsHandler = async (request, response, principal) => {
    // A proxy's cache may ignore who asks. Only a download allows more, and only to the user's own cache.
    response.setHeader('Cache-Control', 'no-store');
    const [pathname = ''] = (request.url ?? '').split('?', 1);
    if (pathname === resumablePath || pathname.startsWith(`${resumablePath}/`)) {
      return resumable.answer(request, response, principal, pathname.slice(resumablePath.length + 1));
    }
    const id = pathname.slice(attachmentsPath.length + 1);
    const methods = id === '' ? ['GET', 'HEAD', 'POST'] : ['GET', 'HEAD'];
    if (!methods.includes(request.method ?? '')) {
      response.setHeader('Allow', methods.join(', '));
      answerError(response, 'METHOD_NOT_ALLOWED', `only ${methods.join(', ')} is allowed here`);
    } else if (request.method === 'POST') await answerUpload(options, request, response, principal);
    else if (id === '' || id === 'unused') await answerList(options, request, response, principal, id !== '');
    else await downloads.answer(request, response, principal, id);
  };
  return async (request, response, principal) => {
    try {
      await answer(request, response, principal);
    } catch (error) {
      if (request.method === 'POST' && error instanceof Error) options.uploaded(request, principal, error);
      answerThrown(response, error, options.logger);
    }
  };
}
