/** The options and helpers shared by the command-line clients. */
import { InvalidArgumentError, Option } from 'commander';
import { isRecord } from '../../common/is-record.ts';
import { onEndingSignal } from '../../server/process/signals.ts';
import { parseForRequest } from './exact-json.ts';
import type { Document } from './reading.ts';

export const interruptedExitCode = 130;

/** An environment variable, as other users of the machine can read the arguments of a process. */
export const adminSecretIn = ({ ADMIN_SECRET: secret }: NodeJS.ProcessEnv): string | undefined =>
  secret?.trim() || undefined;

export const userTokenIn = ({ TIDELINE_TOKEN: token }: NodeJS.ProcessEnv): string | undefined =>
  token?.trim() || undefined;

/** What a command that users may run signs in with: a user's token, or else the secret of the admin. */
export const bearerIn = (environment: NodeJS.ProcessEnv): string | undefined =>
  userTokenIn(environment) ?? adminSecretIn(environment);

/** By default, the address of a server that was started with the same environment. */
export function urlOption(): Option {
  const option = new Option('--url <url>', 'the server: its URL, or its port on this machine')
    .default(apiAt('4000'))
    .argParser(apiAt);
  // PORT=0 stands for any free port, so it names no server.
  return Number(process.env.PORT ?? 0) === 0 ? option : option.env('PORT');
}

function apiAt(given: string): string {
  const text = /^\s*\d+\s*$/.test(given) ? `http://127.0.0.1:${given.trim()}` : given;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    throw new InvalidArgumentError('It must be an http: or https: URL, or a port.');
  }
  // For a bare server address, add the path of its API.
  return url.pathname === '/' && url.search === '' ? new URL('/graphql', url).href : text;
}

export const wholeNumber =
  (minimum: number, maximum: number) =>
  (text: string): number => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < minimum || value > maximum) {
      throw new InvalidArgumentError(`It must be a whole number from ${minimum} to ${maximum}.`);
    }
    return value;
  };

export function jsonObject(text: string): Document {
  try {
    const value = parseForRequest(text);
    if (isRecord(value) && !JSON.isRawJSON(value)) return value;
  } catch (error) {
    throw new InvalidArgumentError(error instanceof Error ? error.message : String(error));
  }
  throw new InvalidArgumentError('It must be a JSON object.');
}

/**
 * Aborted by the first Ctrl-C or other ending signal: finish in good order. A later signal ends the process at once.
 */
export function stopOnInterrupt(): AbortSignal {
  const stop = new AbortController();
  onEndingSignal(() => stop.abort());
  return stop.signal;
}
