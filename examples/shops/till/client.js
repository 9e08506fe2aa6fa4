/** The till's device client, and the token that it uses. */
import { createClient, indexedDbStorage } from 'tideline/client';
import { resolvers } from './resolvers.js';
import settings from './settings.js';

export const clerk = new URLSearchParams(location.search).get('clerk') ?? 'ada';
const tokenKey = `token of ${clerk}`;

/** Without internet this fails, and the stored token expires. The client then uses its pass at the laptop. */
async function renewToken() {
  const response = await fetch(`/token/${clerk}`, { signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`${clerk} cannot sign in`);
  localStorage.setItem(tokenKey, await response.text());
}

const tryToRenew = () => renewToken().catch(() => undefined);
if (localStorage.getItem(tokenKey) === null) await renewToken();
else tryToRenew();
setInterval(tryToRenew, (settings.tokenSeconds * 1_000) / 4);

export const client = createClient({
  url: [settings.spokeUrl, settings.hubUrl],
  accessToken: () => localStorage.getItem(tokenKey),
  storage: indexedDbStorage(`till of ${clerk}`),
  resolvers,
  // A sale does not wait for the server. The page lists its refusals.
  waitFor: 'device',
  // A refusal that reaches its caller is shown there.
  listRefusals: false,
});
