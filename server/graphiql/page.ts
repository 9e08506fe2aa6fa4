/**
 * GraphiQL's page, as one HTML text that loads nothing from elsewhere: the bundle of @graphql-yoga/render-graphiql with
 * Tideline's name, icon and fetcher. Why not yoga's fetcher: its WebSocket client gives up when the server is away for
 * a moment, and shows a browser event as the error.
 */
import { readFile } from 'node:fs/promises';
import { consoleLimits } from '../../common/limits/console.ts';
import { readAssets } from './assets.ts';
import { anyCollection, type Example } from './examples.ts';

const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 40 40" width="40" height="40"><rect width="40" height="40" rx="9" fill="#0b6e8a"/><g fill="none" stroke="#fff" stroke-width="3" stroke-linecap="round"><path d="M7 15c4.3-4 8.7-4 13 0s8.7 4 13 0"/><path d="M7 22c4.3-4 8.7-4 13 0s8.7 4 13 0" opacity=".75"/><path d="M7 29c4.3-4 8.7-4 13 0s8.7 4 13 0" opacity=".45"/></g></svg>`;

/**
 * Without this the tab strip's motion library displaces the tabs on a fresh profile, and a click lands beside its tab.
 */
const style = '.graphiql-tab { transform: none !important; } .graphiql-logo > div { gap: 8px; }';

/** GraphiQL has no editor for the extensions of a request, and the bundle takes no buttons for its toolbar. */
const explainSwitch = `<label title="Show which index serves each field, and which to add" style="position: fixed; right: 36px; bottom: 28px; z-index: 1; font: 14px Roboto, sans-serif; color: gray; cursor: pointer"><input id="explain" type="checkbox" /> Explain</label>`;

/**
 * The script that starts GraphiQL in the browser. The bundles before it define `graphqlWs` and `YogaGraphiQL`;
 * `settings` is JSON. Subscriptions use a WebSocket, whose client waits while the server is away; everything else is
 * sent by POST.
 */
const start = `
const endpoint = new URL(location.pathname, location.href);
// The console links to an operation with query, variables and asAdmin.
const linked = new URL(location.href).searchParams;
const connect = (headers) => graphqlWs.createClient({
  url: endpoint.href.replace(/^http/, 'ws'),
  connectionParams: headers,
  retryAttempts: Infinity,
  shouldRetry: () => true,
  retryWait: (retries) =>
    new Promise((resolve) => setTimeout(resolve, Math.min(settings.retryMilliseconds * 2 ** retries, settings.longestRetryMilliseconds))),
});

// A connection keeps the rights with which it began, so other headers need another one.
let connection = { client: connect({}), headers: '{}' };
function clientWith(headers = {}) {
  const text = JSON.stringify(headers);
  if (text !== connection.headers) connection = { client: connect(headers), headers: text };
  return connection.client;
}

const operationsOf = (documentAST) =>
  (documentAST?.definitions ?? []).filter(({ kind }) => kind === 'OperationDefinition');
const isNamed = (operationName) => ({ name }) => name?.value === operationName;

function isSubscription(documentAST, operationName) {
  const operations = operationsOf(documentAST);
  const chosen = operations.find(isNamed(operationName)) ?? operations[0];
  return chosen?.operation === 'subscription';
}

const isFile = (type) => (type.kind === 'NamedType' ? /^(BuiltIn)*File$/.test(type.name.value) : isFile(type.type));

function fileFrom(url, name) {
  const [, type, base64, data] = /^data:([^;,]*)[^,]*?(;base64)?,(.*)$/s.exec(url);
  const bytes = base64
    ? Uint8Array.from(atob(data), (character) => character.charCodeAt(0))
    : new TextEncoder().encode(decodeURIComponent(data));
  return new File([bytes], name, { type });
}

// GraphiQL edits text only, so a file is written as a data: URL in a variable of the type File.
function formOf(request, documentAST) {
  const names = (documentAST?.definitions ?? [])
    .flatMap(({ variableDefinitions = [] }) => variableDefinitions)
    .filter(({ type }) => isFile(type))
    .map(({ variable }) => variable.name.value)
    .filter((name) => String(request.variables?.[name]).startsWith('data:'));
  if (names.length === 0) return undefined;
  const form = new FormData();
  const variables = { ...request.variables, ...Object.fromEntries(names.map((name) => [name, null])) };
  form.set('operations', JSON.stringify({ ...request, variables }));
  form.set('map', JSON.stringify(Object.fromEntries(names.map((name) => [name, ['variables.' + name]]))));
  for (const name of names) form.set(name, fileFrom(request.variables[name], name));
  return form;
}

async function post(request, headers, documentAST) {
  const form = formOf(request, documentAST);
  const response = await fetch(endpoint, {
    method: 'POST',
    headers: {
      accept: 'application/graphql-response+json, application/json',
      ...(form === undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
    body: form ?? JSON.stringify(request),
  }).catch((error) => error);
  if (response instanceof Error) return { errors: [{ message: 'The server cannot be reached: ' + response.message }] };
  const text = await response.text();
  try {
    return JSON.parse(text);
  } catch {
    return { errors: [{ message: 'The server answered with status ' + response.status + ': ' + text }] };
  }
}

// GraphiQL parses its editor 100 ms after a change. Until then it passes the name and tree of the former text.
const awaitingParse = [];
function onEditQuery(query, documentAST) {
  for (const resolve of awaitingParse.splice(0)) resolve(documentAST);
  // The handler that this one replaces does so, too: the address can be shared.
  const address = new URL(location.href);
  address.searchParams.set('query', query);
  if (query !== linked.get('query')) address.searchParams.delete('variables');
  history.replaceState({}, '', address);
}

async function treeOf(query, passed) {
  if (passed === undefined || passed.loc.source.body === query) return passed;
  const parsed = await new Promise((resolve) => awaitingParse.push(resolve));
  return parsed?.loc.source.body === query ? parsed : passed;
}

async function fetcher({ query, operationName, variables }, { headers, documentAST: passed } = {}) {
  const documentAST = await treeOf(query, passed);
  const isGone = documentAST !== passed && !operationsOf(documentAST).some(isNamed(operationName));
  const [explain, asAdmin] = [document.querySelector('#explain').checked || undefined, linked.has('asAdmin') || undefined];
  const extensions = (explain || asAdmin) && { explain, asAdmin };
  const request = { query, operationName: isGone ? undefined : operationName ?? undefined, variables, extensions };
  return isSubscription(documentAST, operationName)
    ? clientWith(headers).iterate(request)
    : post(request, headers, documentAST);
}

// Headers hold tokens and the admin's secret, which must not outlast the page. Without shouldPersistHeaders,
// GraphiQL still reads those that are stored, and its history plugin stores them with each query.
const prefix = 'graphiql:';
function withoutHeaders(key, text) {
  if (key === prefix + 'headers') return '';
  if (!['tabState', 'queries', 'favorites'].includes(key.slice(prefix.length))) return text;
  try {
    return JSON.stringify(JSON.parse(text), (name, value) => (name === 'headers' ? null : value));
  } catch {
    return '';
  }
}
const storedKeys = () => Object.keys(localStorage).filter((key) => key.startsWith(prefix));
const storage = {
  getItem: (key) => localStorage.getItem(key),
  setItem: (key, text) => localStorage.setItem(key, withoutHeaders(key, text)),
  removeItem: (key) => localStorage.removeItem(key),
  clear: () => storedKeys().forEach(storage.removeItem),
  get length() {
    return storedKeys().length;
  },
};
for (const key of storedKeys()) storage.setItem(key, storage.getItem(key));

// The page is the same for all visitors, so it asks which collection this one may see.
async function firstCollection() {
  if (!settings.tabs.some((tab) => tab.isOfAnyCollection)) return undefined;
  const { data } = await post({ query: 'query TidelineCollections { collections { name } }' });
  return data?.collections[0]?.name;
}

firstCollection().then((name = settings.anyCollection) => {
  const tabs = settings.tabs.map(({ query, variables, isOfAnyCollection }) => ({
    query: isOfAnyCollection
      ? query.replace(JSON.stringify(settings.anyCollection), () => JSON.stringify(name))
      : query.replaceAll('{origin}', location.origin),
    variables,
  }));
  YogaGraphiQL.renderYogaGraphiQL(document.querySelector('#root'), {
    title: 'Tideline',
    logo: settings.icon,
    fetcher,
    storage,
    shouldPersistHeaders: false,
    onEditQuery,
    defaultTabs: tabs,
    // A visitor who returns finds the tabs as they were left; without this, with an empty one more each time.
    query: linked.get('query') || tabs[0]?.query,
    variables: linked.get('variables') ?? undefined,
  });
});
`;

/** Escapes code for a script element, which the HTML parser ends at the first "</script". */
const inScript = (code: string): string => code.replaceAll(/<\/(?=script)/gi, '<\\/');

export interface GraphiQLPage {
  readonly html: string;
  /** The exact text of the page's only script, for the Content-Security-Policy. */
  readonly script: string;
}

/** @param tabs for a new visitor */
export async function graphiqlPage(tabs: readonly Example[]): Promise<GraphiQLPage> {
  const { css, js, editorWorkerService, graphqlWorker, jsonWorker } = await readAssets();
  const webSocketClient = await readFile(
    new URL('../umd/graphql-ws.min.js', import.meta.resolve('graphql-ws')),
    'utf8',
  );
  const settings = {
    icon,
    tabs,
    anyCollection,
    retryMilliseconds: consoleLimits.pageRetryMilliseconds,
    longestRetryMilliseconds: consoleLimits.pageLongestRetryMilliseconds,
  };
  const workers = { editorWorkerService, json: jsonWorker, graphql: graphqlWorker };
  const script = inScript(`
const workers = Object.fromEntries(Object.entries(${JSON.stringify(workers)}).map(([name, code]) => [
  name,
  URL.createObjectURL(new Blob([code], { type: 'application/javascript' })),
]));
self.MonacoEnvironment = { globalAPI: false, getWorkerUrl: (_module, label) => workers[label] };
${webSocketClient};
${js};
{
const settings = ${JSON.stringify(settings)};
${start}
}`);
  const html = `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <title>Tideline</title>
    <link rel="icon" href="data:image/svg+xml,${encodeURIComponent(icon)}" />
    <style>${css}${style}</style>
  </head>
  <body class="no-focus-outline">
    <noscript>GraphiQL needs JavaScript.</noscript>
    <div id="root"></div>
    ${explainSwitch}
    <script>${script}</script>
  </body>
</html>
`;
  return { html, script };
}
