/** What a server would be given that is started in the same folder and environment as the command. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { loadDefinitions } from '../../definitions/load.ts';
import { definitionsFileIn, readConfiguration } from '../../server/config/configuration.ts';

/** @throws {ConfigurationError} */
export const serverConfiguration = () => readConfiguration(process.env, hostname(), process.cwd(), existsSync);

/** Reads no other setting. @throws {DefinitionError} */
export const serverDefinitions = () => loadDefinitions(definitionsFileIn(process.env, process.cwd()));
