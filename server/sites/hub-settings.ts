/** The settings that make a site a spoke, and where it finds its hub. */
import { readSpokeToken, type SpokeToken, spokeTokenRemedy } from '../identity/spoke-tokens.ts';

/** Where a hub takes the WebSockets of its spokes. */
export const linkPath = '/link';

/** The header with the id of the spoke's log, by which a hub tells two sites apart. */
export const siteHeader = 'tideline-site';

/** The header of a site that has not taken its name yet. */
export const newSiteHeader = 'tideline-new-site';

/** Says that the spoke asks and answers for unique keys. A hub of 0.4.0 needs it. */
export const decidesHeader = 'tideline-decides';
/** X9. Says that the spoke takes part in erasures. A hub refuses any other. */
export const erasesHeader = 'tideline-erases';

export interface HubToken extends SpokeToken {
  /** The header of each request to the hub. It is a secret. */
  readonly authorization: string;
}

export interface HubSettings extends HubToken {
  /** With http: or https:, and without a slash at its end: a path can follow. */
  readonly url: string;
  /** A forward proxy. It may have a password. */
  readonly proxy: URL | undefined;
  /** Whether the documents that the site had before their collection was shared go to the hub (`--adopt`). */
  readonly adopts: boolean;
}

/** Takes the address of the hub's GraphQL endpoint too, which is what a server prints. @throws {RangeError} */
export function parseHubUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text.replace(/^ws/i, 'http')) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || `${url.search}${url.hash}${url.username}${url.password}` !== '')
    throw new RangeError('give the address of the hub, such as https://hub.example.org or https://example.org/api');
  return url.origin + url.pathname.replace(/(?:\/graphql)?\/?$/, '');
}

/** @throws {RangeError} */
export function parseHubToken(text: string): HubToken {
  const token = readSpokeToken(text);
  if (token === undefined) throw new RangeError(`is not the token of a spoke: ${spokeTokenRemedy}`);
  return { ...token, authorization: `Bearer ${text}` };
}
