/** Imports the code of a feature at its first use. docs/decisions/0045-the-server-is-bundled.md */
import { StoreUnavailableError } from './errors.ts';
import { once } from './once.ts';

const isMissing = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && String(error.code).endsWith('MODULE_NOT_FOUND');

/** A deploy may remove the files before it stops the server. Clients then try again, and reach the next server. */
export function lateImport<Module>(load: () => Promise<Module>): () => Promise<Module> {
  return once(() =>
    load().catch((cause: unknown) => {
      if (!isMissing(cause)) throw cause;
      throw new StoreUnavailableError('the package was replaced under this server, which needs a restart', { cause });
    }),
  );
}
