/** Serves an app's built page from PUBLIC_DIR. */
/// <reference path="./compression.d.ts" />
import type { IncomingMessage, ServerResponse } from 'node:http';
import { basename, dirname, extname } from 'node:path';
import compression from 'compression';
import send from 'send';
import { answerError } from '../../common/http/answers.ts';
import { asksForPage } from '../graphiql/graphiql.ts';
import { pathOf } from '../http/request-target.ts';
import { ContentTags } from './content-tags.ts';
import { decodedPath, findFile, type PageFile } from './page-files.ts';

export interface PageOptions {
  readonly folder: string;
  readonly mayCompress: (request: IncomingMessage) => boolean;
}

/** Vite ends these names with eight characters, which may be a hash of the content. */
const assetPath = /^\/assets\/.+-(?<ending>[\w-]{8})\.(?:js|css|woff2)$/;

/**
 * Matches what people write, such as `SemiBold`, `react-18` and `d3-scale`. Some hashes match too, which only costs
 * their files a request at each visit.
 */
const wordsOrVersion = /[a-z]{4}|\d{4}|^(?:[A-Z]?[a-z]{2,}|[A-Z]{2,}|v?\d+|[-_])+$/;

function hasHash(path: string): boolean {
  const ending = assetPath.exec(path)?.groups?.ending;
  return ending === undefined ? path.startsWith('/_next/static/') : !wordsOrVersion.test(ending);
}

/** Browsers ask again for all other files, so that a deploy shows at the next visit. */
const cachingOf = (path: string): string => (hasHash(path) ? 'public, max-age=31536000, immutable' : 'no-cache');

export function pageHandler({ folder, mayCompress }: PageOptions) {
  const tags = new ContentTags();
  const compress = compression();

  async function answerFile(request: IncomingMessage, response: ServerResponse, file: PageFile, caching: string) {
    response.setHeader('ETag', await tags.of(file));
    response.setHeader('Cache-Control', caching);
    // A page of another site could frame the app, and lead a signed-in user to click in it.
    response.setHeader('Content-Security-Policy', "frame-ancestors 'self'");
    // The bytes of a range are counted in the file as it is stored.
    if (request.headers.range === undefined && mayCompress(request)) compress(request, response, () => {});
    const options = { root: dirname(file.path), lastModified: false, dotfiles: 'allow' } as const;
    send(request, encodeURIComponent(basename(file.path)), options).pipe(response);
  }

  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const path = decodedPath(pathOf(request));
    const file = path === undefined ? undefined : await findFile(folder, path);
    if (path !== undefined && file !== undefined) return answerFile(request, response, file, cachingOf(path));
    const shell = isPathOfApp(request, path) ? await findFile(folder, '/') : undefined;
    if (shell !== undefined) return answerFile(request, response, shell, 'no-cache');
    answerError(response, 'NOT_FOUND', 'the page has no such file');
  };
}

/** The page's own router shows such paths. A missing script must get 404, or a browser would get HTML for it. */
function isPathOfApp(request: IncomingMessage, path: string | undefined): boolean {
  if (asksForPage(request)) return true;
  return path !== undefined && extname(path) === '';
}
