/** The app inside a server process of `tideline dev`. It is loaded once, and can be started and closed repeatedly. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { ConfigurationError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { devLimits } from '../../common/limits/commands.ts';
import { type ImportFile, openImporter } from '../../definitions/app-modules.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { definedFields } from '../../definitions/values.ts';
import { definitionsFileIn } from '../../server/config/app-files.ts';
import { type ProcessConfiguration, readConfiguration } from '../../server/config/configuration.ts';
import type { ServerDefinition } from '../../server/config/define-server.ts';
import type { Environment } from '../../server/config/kinds.ts';
import type { SaveProposal } from '../../server/http/proposed-collections.ts';
import { loadServerFile } from '../../server/process/app.ts';
import { faultsOf, firstWords } from '../../server/process/banner.ts';
import { type Server, serve } from '../../server/process/server.ts';
import { openSystem } from '../../server/system.ts';
import { withinTime } from '../../server/traffic/within-time.ts';
import { sdlOf } from '../site/schema-file.ts';
import type { Failed, Loaded, OutlinedCollection, Start, Started } from './messages.ts';

interface LoadedApp {
  readonly definitionsFile: string | undefined;
  readonly definition: ServerDefinition | undefined;
  /** Has the app's modules in memory, whatever becomes of their files. */
  readonly importFile: ImportFile;
}

export class AppServer {
  readonly #save: SaveProposal;
  #app: LoadedApp | undefined;
  #server: Promise<Server> | undefined;

  constructor(save: SaveProposal) {
    this.#save = save;
  }

  async load(): Promise<Loaded | Failed> {
    try {
      const { definition, ...file } = await loadServerFile(process.env, process.cwd());
      const importFile = file.importFile ?? (await openImporter());
      const definitionsFile = definitionsFileIn(process.env, process.cwd());
      const definitions = await loadDefinitions(definitionsFile, importFile);
      const sdl = await sdlOf(definitions);
      this.#app = { definitionsFile, definition, importFile };
      const takesCookies = definition?.authenticate !== undefined;
      const typeDefs = (definitions.ownSchema?.typeDefs ?? []).map((one) =>
        typeof one === 'string' ? one : (one.loc?.source.body ?? ''),
      );
      return { kind: 'loaded', sdl, typeDefs, collections: outlineOf(definitions), takesCookies };
    } catch (error) {
      return failureOf(error);
    }
  }

  async start({ environment, consoleTicket }: Start): Promise<Started | Failed> {
    invariant(this.#app !== undefined, 'tideline dev starts only a process that has loaded the app');
    const { definitionsFile, definition, importFile } = this.#app;
    let configuration: ProcessConfiguration | undefined;
    try {
      replaceEnvironment(environment);
      const read = readConfiguration(environment, hostname(), process.cwd(), existsSync, definition);
      configuration = { ...read, definitionsFile };
      const dev = environment.NODE_ENV === 'production' ? undefined : { saveProposal: this.#save, consoleTicket };
      this.#server = serve(configuration, { ...openSystem(configuration.logLevel), dev }, undefined, importFile);
      const server = await this.#server;
      await untilReady(server);
      return { kind: 'started', url: server.url, firstWords: firstWords(server, configuration, dev) };
    } catch (error) {
      return failureOf(error, configuration);
    }
  }

  async close(): Promise<void> {
    const server = await this.#server?.catch(() => undefined);
    await server?.close();
  }
}

/** @throws the reason for which the server will never be ready */
async function untilReady(server: Server): Promise<void> {
  if (await withinTime(server.ready, devLimits.readyMilliseconds)) return;
  server.ready.catch(async (error: unknown) => {
    // The server has logged the fault. Only a save can mend it, and `tideline dev` says so if the process ends.
    if (!(error instanceof ConfigurationError)) return;
    await server.close();
    process.exit(1);
  });
}

/** The app's code reads `process.env`. Only these three variables can have gone since the process began. */
function replaceEnvironment(environment: Environment): void {
  for (const name of ['PUBLIC_URL', 'INTROSPECTION', 'ADMIN_SECRET']) delete process.env[name];
  Object.assign(process.env, environment);
}

const outlineOf = ({ collections }: Definitions): readonly OutlinedCollection[] =>
  collections.map(({ name, type, fields }) => ({
    name,
    type,
    fields: definedFields({ fields }).map(({ path, field }) => ({
      path,
      kind: field.kind,
      hasWas: field.renamed !== undefined,
    })),
  }));

function failureOf(error: unknown, configuration?: ProcessConfiguration): Failed {
  const causes = new Set([error]);
  for (const cause of causes) if (cause instanceof Error) causes.add(cause.cause);
  const stacks = [...causes].flatMap((cause) => (cause instanceof Error && cause.stack) || []);
  return { kind: 'failed', problem: faultsOf(error, configuration).join('\n'), stacks: stacks.join('\n') };
}
