/** How a site tells devices that it issues or accepts offline passes, and where they fetch one. */

/** Of an answer, and only where passes are turned on. `connection_ack` has the same text as `passes`. */
export const passesHeader = 'Tideline-Passes';

/** Relative to the GraphQL endpoint. */
export const passPath = 'api/v1/pass';

/** A hub gives passes, and a spoke accepts them. A spoke may name the endpoint at which its hub reads cookies. */
export type PassAnnouncement =
  { readonly site: 'hub' } | { readonly site: 'spoke'; readonly hubEndpoint: string | undefined };

export const textOfAnnouncement = (announcement: PassAnnouncement): string =>
  announcement.site === 'spoke' && announcement.hubEndpoint ? `spoke ${announcement.hubEndpoint}` : announcement.site;

export function announcementIn(text: unknown): PassAnnouncement | undefined {
  const [site, hubEndpoint] = String(text).split(' ');
  if (site === 'spoke') return { site, hubEndpoint };
  return site === 'hub' ? { site } : undefined;
}

export interface PassAnswer {
  /** A bearer token for the spokes of this hub. */
  readonly pass: string;
  readonly subject: string;
  readonly renewAfterSeconds: number;
}
