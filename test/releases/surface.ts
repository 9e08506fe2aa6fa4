/**
 * What programs rely on besides the schema, as lines such as `setting PORT`. It is read alike from a release
 * and from this code.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const matches = (text: string, pattern: RegExp): readonly string[] =>
  Array.from(text.matchAll(pattern), (match) => match[1] ?? '');

interface Package {
  readonly scripts: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
}

export const packageIn = (root: string): Package => JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** The entries of the package, with the paths of their sources. */
export const entriesOf = (root: string) =>
  Object.entries(packageIn(root).exports).map(([entry, target]) => {
    const built = typeof target === 'string' ? target : target.default;
    return { entry, source: built.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts') };
  });

/** The scripts of package.json, what its entries export (types, too), the settings and the codes of errors. */
export function surfaceOfFiles(root: string): readonly string[] {
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  const { scripts } = packageIn(root);
  const exported = entriesOf(root).flatMap(({ entry, source }) =>
    exportedNames(join(root, source)).map((name) => `export ${entry} ${name}`),
  );
  // test/server/config/table.test.ts holds this table to the code.
  const settings = read('docs/guide/configuration.md');
  return [
    ...Object.keys(scripts).flatMap((name) => (name.includes(':') ? [] : [`script ${name}`])),
    ...exported,
    ...matches(settings, /^\| `([A-Z_]+)` /gm).map((name) => `setting ${name}`),
    ...matches(read('common/errors.ts'), /\bcode = '([A-Z_]+)'/g).map((code) => `error ${code}`),
  ];
}

function exportedNames(path: string): readonly string[] {
  const source = readFileSync(path, 'utf8');
  return [
    ...matches(source, /^export (?:async )?(?:const|function\*?|class|interface|type) (\w+)/gm),
    ...matches(source, /^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => matches(list, /(\w+)\s*(?:,|$)/g)),
    ...matches(source, /^export \* from '(\.[^']+)'/gm).flatMap((file) => exportedNames(join(dirname(path), file))),
  ];
}

/** @param help the output of `--help` */
export const surfaceOfCommand = (name: string, help: string): readonly string[] => [
  `command ${name}`,
  ...matches(help.replace(/^Global Options:.*/ms, ''), /^ {2}((?:-\w, )?--[\w-]+)/gm).flatMap((flags) =>
    flags.split(', ').map((flag) => `flag ${name} ${flag}`),
  ),
];

const pages = ['/', '/graphql?query={__typename}', '/health/live', '/health/ready', '/metrics', '/attachments/unused'];

/**
 * The routes with their answers to an empty request, and the metrics with their types.
 * @param url of a replica on Redis
 */
export async function surfaceOfServer(url: string): Promise<readonly string[]> {
  const described = await fetch(`${url}/api/v1/openapi.json`);
  const { paths = {} }: { readonly paths?: Readonly<Record<string, object>> } = await described.json();
  const requests = [
    ...pages.map((path) => ({ method: 'GET', path })),
    ...['/graphql', '/attachments'].map((path) => ({ method: 'POST', path })),
    ...Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => ({ method: method.toUpperCase(), path })),
    ),
  ];
  const routes: string[] = [];
  for (const { method, path } of requests) {
    const headers = { 'content-type': 'application/json', 'x-graphql-yoga-csrf': '1' };
    const sent = { headers, ...(method === 'POST' && { body: '{}' }) };
    const response = await fetch(url + path.replace('{collection}', 'cars'), { method, redirect: 'manual', ...sent });
    await response.body?.cancel();
    if (response.status !== 404) routes.push(`route ${method} ${path} ${response.status}`);
  }
  const metrics = await (await fetch(`${url}/metrics`)).text();
  return [...routes, ...matches(metrics, /^# TYPE (tideline_\w+ \w+)/gm).map((metric) => `metric ${metric}`)];
}
