/** Asks the site in use which of a user's documents it holds. */
import { heldIn, type SiteReport } from '../../../resolvers/sync/held-part.ts';
import { parsed } from '../../connection/http.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, unlessAborted } from '../../connection/signals.ts';
import type { Session } from '../session/session.ts';
import { probeUrl } from './address-monitor.ts';
import { HeldDocuments } from './held-documents.ts';
import type { SiteKind, SiteNeeds } from './site-needs.ts';

export interface PresentSite {
  readonly href: string;
  /** Undefined until it has answered a probe. */
  readonly site: SiteKind | undefined;
  readonly isWorking: boolean;
}

/** The list of addresses, as a session sees it. */
export interface Sites {
  readonly needs: SiteNeeds;
  readonly present: PresentSite;
  /** False if all addresses lead to spokes. The device then takes its spoke as a client with one address does. */
  readonly mayHaveHub: boolean;
  /** Whether the device needs another site, and cannot reach it. */
  readonly isStuck: boolean;
  /** Waits a moment if the device needs another site. @returns whether it has moved */
  awaitMove(signal: AbortSignal): Promise<boolean>;
  /** Resolves once the address in use has failed or changed, or after a minute. */
  untilFailure(signal: AbortSignal): Promise<void>;
}

export type Holding = { readonly kind: 'whole' } | { readonly kind: 'spoke'; readonly held: HeldDocuments };

const whole: Holding = { kind: 'whole' };

/**
 * A deploy may change a spoke's scope, and a first document makes a collection local.
 *
 * Known limit: if a deploy narrows the scope, a connected device deletes the rows that leave the spoke, because its
 * last report still counts them as held.
 */
const freshMilliseconds = 60_000;

/** A sync that works while these questions fail starts over, so they must not follow each other at once. */
const restMilliseconds = 500;

export class SiteReports {
  /** Of the spoke that the device has met last, so it is also known at the hub. */
  lastOfSpoke: HeldDocuments | undefined;
  readonly #session: Session;
  readonly #sites: Sites;
  readonly #byHref = new Map<string, Holding>();
  #asking: { readonly href: string; readonly done: Promise<void> } | undefined;
  #asked = { href: '', at: 0, hasFailed: false };

  constructor(session: Session, sites: Sites) {
    this.#session = session;
    this.#sites = sites;
  }

  /** Undefined until the site has told. */
  get present(): Holding | undefined {
    const { href, site } = this.#sites.present;
    return site === 'hub' || !this.#sites.mayHaveHub ? whole : this.#byHref.get(href);
  }

  get isOutdated(): boolean {
    const { present } = this;
    return present === undefined || (present !== whole && performance.now() - this.#asked.at > freshMilliseconds);
  }

  async refresh(signal: AbortSignal): Promise<void> {
    const { href, site, isWorking } = this.#sites.present;
    if (site === 'hub' || !this.#sites.mayHaveHub || !isWorking) return;
    if (this.#asking?.href !== href) this.#asking = { href, done: this.#askOnce(href) };
    await unlessAborted(this.#asking.done, signal).catch(() => undefined);
  }

  async #askOnce(href: string): Promise<void> {
    const { signal } = this.#session;
    const last = this.#asked;
    await sleep(last.hasFailed && last.href === href ? last.at + restMilliseconds : 0, signal);
    const ended = new AbortController();
    void this.#sites.untilFailure(anySignal([signal, ended.signal])).then(() => ended.abort());
    const holding = await this.#ask(href, ended.signal).catch(() => undefined);
    ended.abort();
    this.#asked = { href, at: performance.now(), hasFailed: holding === undefined };
    if (this.#asking?.href === href) this.#asking = undefined;
    if (holding !== undefined) this.#byHref.set(href, holding);
    if (holding?.kind === 'spoke') this.lastOfSpoke = holding.held;
  }

  async #ask(href: string, signal: AbortSignal): Promise<Holding | undefined> {
    const { connection, user } = this.#session;
    const init = { headers: { accept: 'application/json' }, cache: 'no-store', signal } as const;
    const response = await connection.fetchAs(user, probeUrl(href, 'held'), init);
    const body = parsed<{ site?: SiteReport }>(await unlessAborted(response.text(), signal));
    if (!response.ok || !body?.data) return undefined;
    const text = body.site?.held;
    return text === undefined ? whole : { kind: 'spoke', held: new HeldDocuments(heldIn(text)) };
  }
}
