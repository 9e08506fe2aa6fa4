/** Tracks whether the tabs of a device need the hub or a spoke, for their screens, scopes and mutations. */
import { addressLimits } from '../../../common/limits/addresses.ts';
import { newKey } from '../../connection/random.ts';
import type { RequestError } from '../../connection/request-error.ts';

export type SiteKind = 'hub' | 'spoke';

/** The kind of site to which a server has referred an operation. */
export function needIn({ errors }: RequestError): SiteKind | undefined {
  const needs = errors[0]?.extensions?.needs;
  return needs === 'hub' || needs === 'spoke' ? needs : undefined;
}

export interface NeedMessage {
  readonly kind: 'needs';
  readonly tab: string;
  readonly site: SiteKind | undefined;
}

interface Need {
  readonly site: SiteKind | undefined;
  /** In the milliseconds of `performance.now`. */
  readonly at: number;
}

/** A tab repeats its need, so that the need of a killed tab ends. A hidden tab may run its timers once a minute. */
const repeatMilliseconds = 10_000;
const expiryMilliseconds = 90_000;

export class SiteNeeds {
  readonly #tab = newKey();
  readonly #tell: (message: NeedMessage) => void;
  /** Each source tells its present need. */
  readonly #sources = new Map<() => SiteKind | undefined, AbortSignal>();
  readonly #ofOtherTabs = new Map<string, Need>();
  #hubNeededAt = Number.NEGATIVE_INFINITY;
  #told: Need = { site: undefined, at: 0 };

  constructor(tell: (message: NeedMessage) => void) {
    this.#tell = tell;
  }

  /** Asks the source until the signal ends. */
  add(source: () => SiteKind | undefined, signal: AbortSignal): void {
    this.#sources.set(source, signal);
  }

  hear({ tab, site }: NeedMessage): void {
    this.#ofOtherTabs.set(tab, { site, at: performance.now() });
  }

  /** Tells the other tabs that this tab is closing. */
  withdraw(): void {
    if (this.#told.site !== undefined) this.#announce(undefined);
  }

  /** Tells a new tab. */
  repeat(): void {
    if (this.#told.site !== undefined) this.#announce(this.#told.site);
  }

  /** Only a mutation needs the spoke, and only for a moment, so that need comes first. */
  present(): SiteKind | undefined {
    const now = performance.now();
    for (const [tab, { at }] of this.#ofOtherTabs) if (now - at > expiryMilliseconds) this.#ofOtherTabs.delete(tab);
    const sites = [this.#own(now), ...Array.from(this.#ofOtherTabs.values(), ({ site }) => site)];
    return sites.includes('spoke') ? 'spoke' : sites.find((site) => site === 'hub');
  }

  #own(now: number): SiteKind | undefined {
    for (const [source, signal] of this.#sources) if (signal.aborted) this.#sources.delete(source);
    const sites = Array.from(this.#sources.keys(), (source) => source());
    if (sites.includes('hub')) this.#hubNeededAt = now;
    // The next screen may need the hub too, and the device has yet to store what the last one has loaded.
    const lingers = now - this.#hubNeededAt < addressLimits.lingerMilliseconds;
    const site = sites.find((one) => one === 'spoke') ?? (lingers ? 'hub' : undefined);
    const isDue = site !== undefined && now - this.#told.at >= repeatMilliseconds;
    if (site !== this.#told.site || isDue) this.#announce(site);
    return site;
  }

  #announce(site: SiteKind | undefined): void {
    this.#told = { site, at: performance.now() };
    this.#tell({ kind: 'needs', tab: this.#tab, site });
  }
}
