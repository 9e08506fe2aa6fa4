/** The hook that shows a file of the device client. */

import { useEffect, useMemo, useSyncExternalStore } from 'react';
import type { RequestError } from '../connection/request-error.ts';
import { Retry } from '../connection/retry.ts';
import type { SyncStatus } from '../connection/status.ts';
import { type Store, WritableStore } from '../connection/store.ts';
import type { FileInfo, Files, GetOptions } from '../files/file-types.ts';
import { objectUrlOf } from '../files/object-urls.ts';

export interface ShownFile extends Omit<FileInfo, 'state'> {
  /** For `src` or `href`; undefined until the bytes are there. It ends with the component. */
  readonly url: string | undefined;
  /** Undefined until the device has looked. */
  readonly state: FileInfo['state'] | undefined;
}

interface FilesClient {
  readonly files: Files;
  readonly status: Store<Pick<SyncStatus, 'isConnected'>>;
}

const nothing: ShownFile = { url: undefined, state: undefined, progress: undefined, error: undefined };

const retryMilliseconds = 10_000;

/** Fetches a file if the device lacks it, and tries again when the server is back. @param id none shows nothing */
export function useFile(
  client: FilesClient,
  id: string | null | undefined,
  { width }: Pick<GetOptions, 'width'> = {},
): ShownFile {
  // Each file has its own state, so no render shows the former one.
  const file = useMemo(() => ({ client, id, width, shown: new WritableStore(nothing) }), [client, id, width]);
  useEffect(() => (file.id ? follow(file.client, file.id, file.width, file.shown) : undefined), [file]);
  return useSyncExternalStore(file.shown.subscribe, file.shown.get, () => nothing);
}

/** @returns a function that ends it */
function follow(
  { files, status }: FilesClient,
  id: string,
  width: number | undefined,
  shown: WritableStore<ShownFile>,
) {
  let info: FileInfo | undefined;
  let url: string | undefined;
  let failure: RequestError | undefined;
  let loading: AbortController | undefined;
  const retry = new Retry(() => load(), { firstMilliseconds: retryMilliseconds });
  const show = () => shown.set({ ...nothing, ...info, url, error: failure ?? info?.error });
  const drop = () => {
    if (url !== undefined) URL.revokeObjectURL(url);
    retry.cancel();
    loading?.abort();
    url = loading = failure = undefined;
  };
  const load = async () => {
    if (url !== undefined || loading !== undefined || (info?.state ?? 'NONE') === 'NONE') return;
    drop();
    const own = new AbortController();
    loading = own;
    const outcome = await files.get(id, { width, signal: own.signal }).catch((error: RequestError) => error);
    if (loading !== own) return;
    loading = undefined;
    if (outcome instanceof Error) {
      failure = outcome;
      retry.schedule();
    } else url = objectUrlOf(outcome);
    show();
  };
  let wasConnected = status.get().isConnected;
  const stops = [
    files.watch(id, (next) => {
      const isOther = next.state !== info?.state;
      info = next;
      if (next.state === 'NONE') drop();
      else if (isOther) void load();
      show();
    }),
    status.subscribe(() => {
      const { isConnected } = status.get();
      if (isConnected && !wasConnected) void load();
      wasConnected = isConnected;
    }),
  ];
  return () => {
    for (const stop of stops) stop();
    drop();
    shown.set(nothing);
  };
}
