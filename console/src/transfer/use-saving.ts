/** Asks `tideline dev` how a proposed definition would change the definitions file, and has it saved. */
import { useMemo, useState } from 'react';
import type { Proposal } from '../../../cli/infer/survey.ts';
import { inferLimits } from '../../../common/limits/commands.ts';
import { consoleLimits } from '../../../common/limits/console.ts';
import type { FileChange } from '../../../definitions/file-change.ts';
import { useApi } from '../api/api.tsx';
import type { Api } from '../api/client.ts';
import { asError } from '../api/errors.ts';
import { isDev } from '../api/served.ts';
import { fieldsOf } from './fields.ts';
import { useResult } from './use-result.ts';

async function post(api: Api, body: object, signal?: AbortSignal): Promise<FileChange> {
  const headers = { 'content-type': 'application/json' };
  const response = await api.fetch('dev/collections', { method: 'POST', headers, body: JSON.stringify(body), signal });
  return response.json();
}

async function awaitRestart(api: Api, collection: string, file: string): Promise<void> {
  const patience = AbortSignal.timeout(inferLimits.restartMilliseconds);
  while ((await fieldsOf(api, collection, patience).catch(() => undefined)) === undefined) {
    if (patience.aborted) throw new Error(`${file} has it, but the server did not restart: see its terminal`);
    await new Promise((resolve) => setTimeout(resolve, consoleLimits.pageRetryMilliseconds));
  }
}

export interface Saving {
  /** What `save` would write. Undefined where the console cannot save. */
  readonly change: FileChange | undefined;
  readonly isLoading: boolean;
  readonly isRunning: boolean;
  /** Why `tideline dev` cannot save the definition, or did not. */
  readonly error: Error | undefined;
  /** @param onServed runs once the server has restarted with the definition */
  save(onServed: (file: string) => void): Promise<void>;
}

export function useSaving(collection: string, proposal: Proposal | undefined): Saving {
  const api = useApi({ asAdmin: true });
  const fields = proposal?.fields;
  const preview = useMemo(() => {
    if (!isDev || fields === undefined) return undefined;
    return (stopped: AbortSignal) => post(api, { collection, fields, isPreview: true }, stopped);
  }, [api, collection, fields]);
  const previewed = useResult(preview);
  const [isRunning, setIsRunning] = useState(false);
  const [failure, setFailure] = useState<{ readonly collection: string; readonly error: Error }>();
  const ownError = failure?.collection === collection ? failure.error : undefined;
  return {
    change: previewed instanceof Error ? undefined : previewed,
    isLoading: preview !== undefined && previewed === undefined,
    isRunning,
    error: previewed instanceof Error ? previewed : ownError,
    async save(onServed) {
      setIsRunning(true);
      setFailure(undefined);
      try {
        const { file } = await post(api, { collection, fields });
        await awaitRestart(api, collection, file);
        onServed(file);
      } catch (error) {
        setFailure({ collection, error: asError(error) });
      } finally {
        setIsRunning(false);
      }
    },
  };
}
