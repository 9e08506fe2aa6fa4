/** Loads the app that a server process runs: its tideline.config.ts, and the settings that go with it. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { ConfigurationError } from '../../common/errors.ts';
import { type ImportFile, openImporter } from '../../definitions/app-modules.ts';
import { describeFailure } from '../../definitions/error-place.ts';
import { findServerFile } from '../config/app-files.ts';
import { type ProcessConfiguration, readConfiguration } from '../config/configuration.ts';
import { checkedServerDefinition, type ServerDefinition } from '../config/define-server.ts';
import type { Environment } from '../config/kinds.ts';

interface LoadedFile {
  /** The default export of tideline.config.ts. */
  readonly definition?: ServerDefinition;
  /** Has run tideline.config.ts. The definitions must go through it too, so that both see the same `auth` object. */
  readonly importFile?: ImportFile;
}

export interface App extends LoadedFile {
  readonly configuration: ProcessConfiguration;
}

/** @throws {ConfigurationError} */
export async function loadApp(environment: Environment, folder: string): Promise<App> {
  const file = await loadServerFile(environment, folder);
  return { ...file, configuration: readConfiguration(environment, hostname(), folder, existsSync, file.definition) };
}

/** Runs tideline.config.ts, if the app has one. @throws {ConfigurationError} */
export async function loadServerFile(environment: Environment, folder: string): Promise<LoadedFile> {
  const path = findServerFile(environment, folder);
  if (path === undefined) return {};
  const importFile = await openImporter({ 'tideline/server': await import('../embedded.ts') });
  return { definition: await loadServerDefinition(path, importFile), importFile };
}

/** @throws {ConfigurationError} */
async function loadServerDefinition(path: string, importFile: ImportFile): Promise<ServerDefinition> {
  try {
    const exported = await importFile(path);
    if (!isDefinedServer(exported)) {
      throw new ConfigurationError(['its default export is missing: export default defineServer({ … })']);
    }
    return checkedServerDefinition(exported);
  } catch (error) {
    const faults = error instanceof ConfigurationError ? error.faults : [`cannot be run: ${describeFailure(error)}`];
    const failure = new ConfigurationError(faults.map((fault) => `${path}: ${fault}`));
    failure.cause = error;
    throw failure;
  }
}

/** A file without a default export would otherwise pass for an empty definition, and start a server without sign-in. */
const isDefinedServer = (exported: unknown): boolean =>
  typeof exported === 'object' && exported !== null && 'routes' in exported;
