/** What the server has written into the page: server/console/page.ts. */

const meta = (selector: string) => document.querySelector<HTMLMetaElement>(`meta[${selector}]`);

/** The address of the server, with the path below which it is mounted. It ends with a slash. */
export const serverUrl = new URL(meta('name=tideline-root')?.content ?? '/', location.href);

/** `open`: everybody is the admin. `secret`: whoever has ADMIN_SECRET. `closed`: nobody. */
export const access = meta('name=tideline-access')?.content;

/** Whether `tideline dev` has started the server, which can then save definitions. */
export const isDev = meta('name=tideline-dev')?.content === 'true';

/** Whether the server has the countries of the sample. */
export const hasSample = meta('name=tideline-sample')?.content === 'true';

/** The content security policy admits only style elements that have it. */
export const nonce = meta('property=csp-nonce')?.nonce ?? '';
