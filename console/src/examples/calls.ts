/** An example operation as code, as a command and as a link. Its variables have stored values: they stay text. */

export interface Example {
  readonly title: string;
  readonly query: string;
  /** As JSON. */
  readonly variables: string;
  readonly notes: readonly string[];
  readonly isForAdmin: boolean;
}

export interface Endpoint {
  readonly url: string;
  readonly needsToken: boolean;
}

export const isLive = ({ query }: Example): boolean => query.startsWith('subscription');

export const variablesOf = ({ variables }: Example): string => JSON.stringify(JSON.parse(variables), undefined, 2);

export const clientSetup = ({ url, needsToken }: Endpoint): string =>
  `import { createClient } from 'tideline/client';

const client = createClient({
  url: ${JSON.stringify(url)},${needsToken ? '\n  accessToken: () => token,' : ''}
  // To work offline in a browser, add storage: indexedDbStorage('app')
});`;

export function clientCall(example: Example): string {
  const declared = `const document = \`${example.query}\`;\nconst variables = ${variablesOf(example)};\n`;
  return isLive(example)
    ? `${declared}const stop = client.watch(document, variables, ({ data, errors }) => console.log(errors ?? data));`
    : `${declared}const { data, errors } = await client.execute(document, variables);`;
}

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

export function curlCall(example: Example, { url, needsToken }: Endpoint): string {
  const { query, variables, isForAdmin } = example;
  const extensions = isForAdmin && !needsToken ? { asAdmin: true } : undefined;
  const body = JSON.stringify({ query: query.replace(/\s+/g, ' '), variables: JSON.parse(variables), extensions });
  return [
    `curl ${quoted(url)}`,
    ...(needsToken ? [`-H "Authorization: Bearer $${isForAdmin ? 'ADMIN_SECRET' : 'TOKEN'}"`] : []),
    ...(isLive(example) ? ["--no-buffer -H 'Accept: text/event-stream'"] : []),
    "-H 'Content-Type: application/json'",
    `-d ${quoted(body)}`,
  ].join(' \\\n  ');
}

export const graphiqlUrl = (example: Example, { url }: Endpoint): string =>
  `${url}?${new URLSearchParams({ query: example.query, variables: variablesOf(example), ...(example.isForAdmin && { asAdmin: '' }) })}`;
