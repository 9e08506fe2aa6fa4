/** Starts the app offline. It caches one page, which is the same for all users, and that page's scripts and styles. */
const cacheName = `shell${location.search}`;
const shell = '/offline';
/** The paths that app/offline/page.tsx can show. */
const offlinePaths = /^\/(teams\/[^/]+)?$/;
const patienceMilliseconds = 5000;

async function install() {
  const cache = await caches.open(cacheName);
  await cache.add(new Request(shell, { credentials: 'omit', cache: 'reload' }));
  const page = await cache.match(shell);
  const html = await page.text();
  await cache.addAll(new Set(html.match(/\/_next\/static\/[^"\\]+\.(?:js|css|woff2)/g)));
  await self.skipWaiting();
}

async function activate() {
  for (const name of await caches.keys()) if (name.startsWith('shell') && name !== cacheName) await caches.delete(name);
  await self.clients.claim();
}

async function pageOrShell(request) {
  const fetched = fetch(request);
  const late = new Promise((resolve) => setTimeout(resolve, patienceMilliseconds));
  const response = await Promise.race([fetched, late]).catch(() => undefined);
  if (response && response.status < 500) return response;
  // If the request behind a link fails, Next.js loads the whole page.
  if (request.mode !== 'navigate') return Response.error();
  return (await caches.match(shell, { cacheName, ignoreVary: true })) ?? fetched;
}

const asset = async (request) => (await caches.match(request, { cacheName, ignoreSearch: true })) ?? fetch(request);

self.addEventListener('install', (event) => event.waitUntil(install()));
self.addEventListener('activate', (event) => event.waitUntil(activate()));
self.addEventListener('fetch', (event) => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== 'GET' || origin !== location.origin) return;
  if (pathname.startsWith('/_next/static/')) event.respondWith(asset(request));
  else if (offlinePaths.test(pathname)) event.respondWith(pageOrShell(request));
});
