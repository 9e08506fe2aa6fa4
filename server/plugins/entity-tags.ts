/**
 * Conditional requests (RFC 9110, section 13.1.2). A response cache gives its key as the ETag, and the key stays when
 * the answer changes. So the server tags the answer itself, and alone says that it is not modified.
 */
import { createHash } from 'node:crypto';
import type { ExecutionResult } from 'graphql';
import type { FetchAPI } from 'graphql-yoga';
import type { Answer } from '../operation/result.ts';
import type { HttpHead } from './later.ts';

export const notModified = 304;

/** True for the results that Yoga's response cache stores. */
export function hasEntityTag({ extensions }: ExecutionResult): boolean {
  const { headers = {} }: HttpHead = extensions?.http ?? {};
  return Object.keys(headers).some((name) => name.toLowerCase() === 'etag');
}

/** @param ifNoneMatch the header of the request */
export async function revalidated(
  response: Response,
  answers: readonly Answer[],
  ifNoneMatch: string | undefined,
  { Response }: FetchAPI,
): Promise<Response> {
  const { status, headers } = response;
  if (status !== 200 || !headers.has('etag') || !answers.some(({ result }) => hasEntityTag(result))) return response;
  const body = new Uint8Array(await response.arrayBuffer());
  const tag = `"${createHash('sha256').update(body).digest('base64url')}"`;
  // The tag is weak, as the body may yet be compressed.
  headers.set('etag', `W/${tag}`);
  const isKnown = ifNoneMatch?.includes(tag) && !answers.some(({ hasWritten }) => hasWritten);
  return isKnown ? new Response(null, { status: notModified, headers }) : new Response(body, { status, headers });
}
