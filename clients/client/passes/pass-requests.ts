/**
 * Chooses between the app's token and the pass. The token comes first, and the pass follows when a spoke has
 * refused it. So the choice needs no clock, which may be wrong on a device.
 */
import { isCookieAuthorization } from '../../../common/cookie-user.ts';
import { ignore } from '../../../common/ignore.ts';
import { announcementIn, type PassAnnouncement, passesHeader } from '../../../common/passes.ts';
import { authorizationOf, type Fetch } from '../../connection/http.ts';
import type { PassUser } from '../../connection/pass-port.ts';
import { endPauses } from '../../connection/pause.ts';

export interface PassRequestsOptions {
  readonly send: Fetch;
  /** The pass of this token's user. */
  passFor(token: string): string | undefined;
  /** Like `passFor`, but may wait a moment for the storage or the hub. */
  awaitPassFor(token: string): Promise<string | undefined>;
  /** Whether it only names its user, so that no site would accept it. */
  isStandIn(token: string): boolean;
  passRefused(): void;
  announced(announcement: PassAnnouncement): void;
}

interface Site {
  kind?: PassAnnouncement['site'];
  /** The last token that it has refused. */
  refusedToken?: string | undefined;
}

const headersOf = (init: RequestInit): Record<string, string> => Object.fromEntries(Object.entries(init.headers ?? {}));

function tokenIn(init: RequestInit): string | undefined {
  const { authorization } = headersOf(init);
  if (authorization === undefined || isCookieAuthorization(authorization)) return authorization;
  return /^Bearer (.+)$/.exec(authorization)?.[1];
}

export class PassRequests implements PassUser {
  readonly #options: PassRequestsOptions;
  readonly #sitesByOrigin = new Map<string | undefined, Site>();

  constructor(options: PassRequestsOptions) {
    this.#options = options;
  }

  credentialFor(url: string, token: string | undefined): string | undefined {
    if (token === undefined) return undefined;
    const needsPass = this.#options.isStandIn(token) || this.#siteAt(url).refusedToken === token;
    return (needsPass && this.#options.passFor(token)) || token;
  }

  refused(url: string, token: string | undefined, sent: string | undefined): boolean {
    const site = this.#siteAt(url);
    if (sent !== token) this.#passRefusedAt(site);
    if (sent !== token || token === undefined || site.kind === 'hub') return false;
    site.refusedToken = token;
    const hasPass = this.#options.passFor(token) !== undefined;
    // The subscriptions are about to pause, and for long if the hub has refused them before.
    if (hasPass) setTimeout(endPauses);
    return hasPass;
  }

  heard(url: string, text: unknown): PassAnnouncement | undefined {
    const announcement = announcementIn(text);
    if (announcement === undefined) return undefined;
    this.#siteAt(url).kind = announcement.site;
    this.#options.announced(announcement);
    return announcement;
  }

  async fetch(url: string, init: RequestInit): Promise<Response> {
    const token = tokenIn(init);
    const credential = this.credentialFor(url, token);
    if (token === undefined || credential === token)
      return await this.answered(url, init, await this.#options.send(url, init));
    const response = await this.#sendPass(url, init, credential);
    // A proxy may serve a hub and its spoke under one origin.
    const isAtHub = response.status === 401 && this.#siteAt(url).kind === 'hub';
    if (!isAtHub || this.#options.isStandIn(token)) return response;
    await response.text().catch(ignore);
    return await this.#options.send(url, init);
  }

  /** Repeats a request with the pass, if a spoke has refused its token. The spoke has not read it then. */
  async answered(url: string, init: RequestInit, response: Response): Promise<Response> {
    const announcement = this.heard(url, response.headers.get(passesHeader));
    const token = response.status === 401 && announcement?.site === 'spoke' ? tokenIn(init) : undefined;
    const pass = token && (await this.#options.awaitPassFor(token));
    if (pass === undefined || pass === token) return response;
    this.#siteAt(url).refusedToken = token;
    await response.text().catch(ignore);
    return await this.#sendPass(url, init, pass);
  }

  async #sendPass(url: string, init: RequestInit, pass: string | undefined): Promise<Response> {
    const headers = { ...headersOf(init), ...authorizationOf(pass) };
    const response = await this.#options.send(url, { ...init, headers });
    this.heard(url, response.headers.get(passesHeader));
    if (response.status === 401) this.#passRefusedAt(this.#siteAt(url));
    return response;
  }

  /** The next attempt begins with the token again, whose refusal may have been passing. */
  #passRefusedAt(site: Site): void {
    site.refusedToken = undefined;
    if (site.kind !== 'hub') this.#options.passRefused();
  }

  #siteAt(url: string): Site {
    const origin = /^\w+:\/\/[^/]*/.exec(url)?.[0];
    const site = this.#sitesByOrigin.get(origin) ?? {};
    this.#sitesByOrigin.set(origin, site);
    return site;
  }
}
