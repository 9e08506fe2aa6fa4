/** What a connection's sockets ask about offline passes. Only the device client has them. */

export interface PassUser {
  /** @returns the app's token, or its user's pass if the site at this address needs that */
  credentialFor(url: string, token: string | undefined): string | undefined;
  /**
   * The site has refused a socket's credential.
   * @returns whether the next attempt has a pass to try in its place
   */
  refused(url: string, token: string | undefined, sent: string | undefined): boolean;
  /** @param announcement of a site that gives or accepts passes */
  heard(url: string, announcement: unknown): unknown;
}

interface LoadedPasses {
  readonly requests: PassUser;
}

export interface PassPort {
  /** Undefined until `load` has succeeded. */
  readonly passes: LoadedPasses | undefined;
  /** Never rejects. */
  load(): Promise<LoadedPasses | undefined>;
}
