/** Reads the Accept header for the fast path and for yoga, which knows no quality values. Source: RFC 9110, 12.5.1. */
import { LRUCache } from 'lru-cache';
import Negotiator from 'negotiator';
import { bulkType } from '../../common/bulk-format.ts';

export const json = 'application/json';
export const graphqlResponse = 'application/graphql-response+json';
export const eventStream = 'text/event-stream';
export type JsonType = typeof json | typeof graphqlResponse;

const offered = [json, graphqlResponse, eventStream, 'multipart/mixed'];
const inUtf8 = (type: string) => `${type};charset=utf-8`;

/** Clients add parameters that no response has, such as Apollo's `deferSpec`. */
const unknownParameters = /;(?!\s*(?:q|charset)=)[^;,]*/gi;

/** Real headers are far shorter. The longest that Node accepts would take tens of milliseconds to negotiate. */
const readCharacters = 1_024;

const negotiator = (accept: string) => new Negotiator({ headers: { accept } });

/** Each client library sends one header again and again. */
const typesByHeader = new LRUCache<string, readonly string[]>({ max: 100, memoMethod: negotiated });

function negotiated(accept: string): readonly string[] {
  // Devices name only this type, so that former releases refuse it. Errors are sent as JSON.
  if (accept.startsWith(bulkType)) return [bulkType, json];
  const client = negotiator(accept.replace(unknownParameters, ''));
  const acceptable = offered.filter((type) => client.mediaType([inUtf8(type)]) !== undefined);
  // Of equally good ranges the first counts, not the most specific one.
  return [...new Set(client.mediaTypes().flatMap((range) => negotiator(range).mediaTypes(acceptable)))];
}

/** The media types of responses that a client accepts, the most wanted first. */
export const acceptedTypes = (accept: string | undefined): readonly string[] =>
  accept === undefined || accept === '' ? offered : typesByHeader.memo(accept.slice(0, readCharacters));

export const acceptsSubscription = (accept: string | undefined): boolean =>
  acceptedTypes(accept).some((type) => type === eventStream || type === bulkType);

/** The media type of a single result; undefined if the client accepts no JSON. */
export const mediaTypeOf = (accept: string | undefined): JsonType | undefined =>
  acceptedTypes(accept).find((type) => type === json || type === graphqlResponse);

/** @param encodings the value of Accept-Encoding */
export const acceptsGzip = (encodings = ''): boolean =>
  new Negotiator({ headers: { 'accept-encoding': encodings.slice(0, readCharacters) } }).encoding(['gzip']) === 'gzip';
