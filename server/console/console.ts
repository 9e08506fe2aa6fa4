/** Serves the console: its page at every path below /console, and the files that the page loads. */
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { dirname, extname, join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import Negotiator from 'negotiator';
import { answerError } from '../../common/http/answers.ts';
import { type ConsoleAccess, consolePage, unbuiltPage } from './page.ts';

export const consolePath = '/console';
const assetsPath = `${consolePath}/assets/`;
const samplePath = `${assetsPath}countries.json`;

/** A name has no slash and begins with no dot, so it cannot leave the folder. */
const assetName = /^\w[\w.-]{0,200}$/;

const mediaTypes: Readonly<Record<string, string>> = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

/** The same folder whether this module runs as source or from dist/. */
const builtFolder = () =>
  join(dirname(createRequire(import.meta.url).resolve('tideline/package.json')), 'console/dist');

/** The data for the sample definitions. A clone has the package. */
function sampleFile(): string | undefined {
  try {
    return createRequire(import.meta.url).resolve('world-countries/countries.json');
  } catch {
    return undefined;
  }
}

async function answerSample(response: ServerResponse, file: string): Promise<void> {
  const body = await readFile(file);
  response.writeHead(200, { 'Content-Type': 'application/json', 'Content-Length': body.length }).end(body);
}

/**
 * The files hold no data, so everybody gets them; the API checks the secret. They are read for each request, as a build
 * may end after the server has started.
 */
export function consoleHandler(access: ConsoleAccess, folder = builtFolder, isDev = false) {
  const read = (name: string) => readFile(join(folder(), name)).catch(unlessMissing);
  // A server with keys sends strangers no file of this size.
  const sample = access === 'open' ? sampleFile() : undefined;
  const served = { access, isDev, hasSample: sample !== undefined };

  async function answerAsset(request: IncomingMessage, response: ServerResponse, name: string): Promise<void> {
    const type = mediaTypes[extname(name)];
    const accepted = new Negotiator(request).encodings().map((coding) => coding.toLowerCase());
    const coding = ['br', 'gzip'].find((coding) => accepted.includes(coding));
    const stored = type && assetName.test(name) && (await read(`assets/${name}.${coding === 'br' ? 'br' : 'gz'}`));
    if (!type || !stored) return answerError(response, 'NOT_FOUND', 'the console has no such file: reload its page');
    const body = coding === undefined ? await promisify(gunzip)(stored) : stored;
    response.writeHead(200, {
      'Content-Type': type,
      'Content-Length': body.length,
      ...(coding && { 'Content-Encoding': coding }),
      // The name holds a hash of the content.
      'Cache-Control': 'public, max-age=31536000, immutable',
      Vary: 'Accept-Encoding, Origin',
    });
    response.end(request.method === 'HEAD' ? undefined : body);
  }

  return async (request: IncomingMessage, response: ServerResponse, path: string): Promise<void> => {
    if (path === samplePath && sample !== undefined) return answerSample(response, sample);
    if (path.startsWith(assetsPath)) return answerAsset(request, response, path.slice(assetsPath.length));
    const template = await read('index.html');
    const { status, headers, html } = template ? consolePage(String(template), path, served) : unbuiltPage;
    response.writeHead(status, {
      ...headers,
      'Content-Type': 'text/html; charset=utf-8',
      'Content-Length': Buffer.byteLength(html),
      'Cache-Control': 'no-store',
    });
    response.end(request.method === 'HEAD' ? undefined : html);
  };
}

function unlessMissing(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
  throw error;
}
