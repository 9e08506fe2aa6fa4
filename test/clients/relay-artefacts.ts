/** Runs Relay's compiler over operations and a server's schema, and gives relay-runtime the artefacts. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { ConcreteRequest } from 'relay-runtime';

const compiler = createRequire(import.meta.url).resolve('relay-compiler/cli.js');

export interface Artefacts extends AsyncDisposable {
  /** The file that maps ids to texts, if the requests have ids instead of texts. */
  readonly manifest: string;
  /** Operations and fragments, by name. */
  readonly all: Readonly<Record<string, unknown>>;
  /** @param name the name of an operation, also of one that `@refetchable` generates */
  request(name: string): ConcreteRequest;
}

/**
 * @param module the prefix of all names
 * @param operations and fragments
 * @param isPersisted whether the requests have ids instead of texts
 * @param keepsTexts whether requests with ids have their texts too
 * @throws {Error} the compiler finds a fault in the operations
 */
export async function compileRelay(
  module: string,
  schema: string,
  operations: readonly string[],
  isPersisted = false,
  keepsTexts = false,
): Promise<Artefacts> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-relay-'));
  const remove = () => rm(folder, { recursive: true, force: true });
  try {
    for (const name of ['source', 'artefacts']) await mkdir(join(folder, name));
    const configuration = {
      src: 'source',
      schema: 'schema.graphql',
      language: 'javascript',
      artifactDirectory: 'artefacts',
      eagerEsModules: true,
      ...(isPersisted && { persistConfig: { file: 'persisted.json', include_query_text: keepsTexts } }),
    };
    const tags = operations.map((operation) => `graphql\`${operation}\`;`);
    const files = {
      'relay.config.json': JSON.stringify(configuration),
      'package.json': JSON.stringify({ type: 'module' }),
      'schema.graphql': schema,
      // The compiler wants the file to be there.
      'persisted.json': '{}',
      [`source/${module}.js`]: ["import { graphql } from 'relay-runtime';", ...tags].join('\n'),
    };
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    await promisify(execFile)(process.execPath, [compiler, 'relay.config.json'], { cwd: folder });

    const requests = new Map<string, ConcreteRequest>();
    const all: Record<string, unknown> = {};
    for (const file of await readdir(join(folder, 'artefacts'))) {
      const { default: artefact }: { readonly default: unknown } = await import(
        pathToFileURL(join(folder, 'artefacts', file)).href
      );
      all[file.replace('.graphql.js', '')] = artefact;
      if (isRequest(artefact)) requests.set(artefact.params.name, artefact);
    }
    return {
      manifest: join(folder, 'persisted.json'),
      all,
      request(name) {
        const request = requests.get(name);
        if (request === undefined) throw new Error(`no operation is called ${name}`);
        return request;
      },
      [Symbol.asyncDispose]: remove,
    };
  } catch (error) {
    await remove();
    throw error;
  }
}

const isRequest = (artefact: unknown): artefact is ConcreteRequest =>
  typeof artefact === 'object' && artefact !== null && 'kind' in artefact && artefact.kind === 'Request';
