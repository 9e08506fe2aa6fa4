/** Asks a server what it shows to whom. */
import * as z from 'zod';
import type { Exposure } from '../../access/exposure.ts';
import { isRecord } from '../../common/is-record.ts';
import { RefusedError, type Server, UnusableServerError } from '../client/server.ts';

const answerType = z.object({
  replica: z.object({ accessRules: z.object({ exposure: z.custom<Exposure>(isRecord) }) }),
});

/** Undefined if the server does not tell its rules: the secret is missing, or its release is too old. */
export async function deployedExposure(server: Server, warn: (message: string) => void): Promise<Exposure | undefined> {
  try {
    return answerType.parse(await server.ask('{ replica { accessRules { exposure } } }', {})).replica.accessRules
      .exposure;
  } catch (error) {
    if (!(error instanceof RefusedError || error instanceof UnusableServerError)) throw error;
    const remedy = 'set ADMIN_SECRET, or upgrade the server with its present definitions first';
    warn(`access rules were not compared, so this deploy may show more than before (${error.message}): ${remedy}`);
    return undefined;
  }
}
