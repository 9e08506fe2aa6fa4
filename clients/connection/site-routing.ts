/** Takes an operation to the site that has its documents. Only a client with a list of addresses has this. */
import type { RequestError } from './request-error.ts';

export interface SiteRouting {
  /** Further extensions of an operation, which let a site refer it to another. */
  extensionsFor(extensions: object | undefined): object | undefined;
  /**
   * @param signal ends when the operation no longer needs the site that the error names
   * @returns whether the client has moved to that site
   */
  follow(error: RequestError, signal: AbortSignal | undefined): Promise<boolean>;
}
