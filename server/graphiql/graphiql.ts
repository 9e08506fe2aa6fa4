/** Serves GraphiQL's page, created and compressed on the first request, with an ETag. */
import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { brotliCompress, constants, createGunzip, gzip } from 'node:zlib';
import { type GraphQLSchema, parse, validate } from 'graphql';
import Negotiator from 'negotiator';
import { lateImport } from '../../common/late-import.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { appSchema } from '../../schema/app-schema.ts';
import { commonExamples, type Example, sampleExamples } from './examples.ts';
import { ownExamples, withOwnSchema, withoutCollections } from './own-examples.ts';

const loadPage = lateImport(() => import('./page.ts'));

interface Page {
  readonly etag: string;
  readonly contentSecurityPolicy: string;
  readonly brotli: Buffer;
  readonly gzip: Buffer;
}

/** Brotli's quality: 5 takes 0.14 s where 11 takes 20 s, and its output is a tenth larger. */
const brotliQuality = 5;

/** The tabs of a first visit. */
export function examplesFor(schema: GraphQLSchema, { collections }: Definitions): readonly Example[] {
  const isValid = ({ query }: Example): boolean => validate(schema, parse(query)).length === 0;
  const first = sampleExamples.every(isValid)
    ? sampleExamples
    : ownExamples(
        schema,
        collections.filter(({ api }) => api !== false),
      );
  // A user's name may have taken the place of a built-in one.
  const valid = first.filter(isValid);
  const fallback = isValid(withoutCollections) ? withoutCollections : withOwnSchema;
  return [...(valid.length > 0 ? valid : [fallback]), ...commonExamples].filter(isValid);
}

async function makePage(examples: readonly Example[]): Promise<Page> {
  const { graphiqlPage } = await loadPage();
  const { html, script } = await graphiqlPage(examples);
  const scriptHash = createHash('sha256').update(script).digest('base64');
  const bytes = Buffer.from(html);
  const [brotli, gzipped] = await Promise.all([
    promisify(brotliCompress)(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: brotliQuality } }),
    promisify(gzip)(bytes),
  ]);
  return {
    etag: `"${createHash('sha256').update(bytes).digest('base64url')}"`,
    contentSecurityPolicy: [
      "default-src 'none'",
      `script-src 'sha256-${scriptHash}'`,
      "style-src 'unsafe-inline'",
      'img-src data:',
      'font-src data:',
      "connect-src 'self'",
      'worker-src blob:',
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
    ].join('; '),
    brotli,
    gzip: gzipped,
  };
}

/** Whether a browser requests a page to display; a GraphQL client that sends GET does not accept HTML. */
export function asksForPage({ headers }: IncomingMessage): boolean {
  return /\btext\/html\b/.test(headers.accept ?? '');
}

export function graphiqlHandler(schema: GraphQLSchema, definitions: Definitions) {
  let page: Promise<Page> | undefined;
  return async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    page ??= makePage(examplesFor(appSchema(schema), definitions));
    const { etag, contentSecurityPolicy, brotli, gzip: gzipped } = await page;
    response.setHeader('ETag', etag);
    response.setHeader('Cache-Control', 'no-cache');
    response.setHeader('Vary', 'Accept, Accept-Encoding, Origin');
    if (request.headers['if-none-match'] === etag) {
      response.writeHead(304).end();
      return;
    }
    response.setHeader('Content-Type', 'text/html; charset=utf-8');
    response.setHeader('Content-Security-Policy', contentSecurityPolicy);
    const accepted = new Negotiator(request).encodings().map((name) => name.toLowerCase());
    const coding = ['br', 'gzip'].find((name) => accepted.includes(name));
    const body = coding === 'br' ? brotli : gzipped;
    if (coding !== undefined) {
      response.setHeader('Content-Encoding', coding);
      response.setHeader('Content-Length', body.length);
    }
    response.writeHead(200);
    if (request.method === 'HEAD') response.end();
    else if (coding !== undefined) response.end(body);
    else pipeline(Readable.from([body]), createGunzip(), response).catch(() => response.destroy());
  };
}
