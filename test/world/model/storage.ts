/** What a device client promises about its storage, and about the results of its mutations. */
import type { Fault, Outcome, Receipts } from './journal.ts';

export interface StorageStatus {
  readonly storage: string | undefined;
  readonly errorCode: unknown;
}

export interface StorageTruth {
  /** The device's storage has a fault, perhaps only for another tab. */
  readonly isBroken: boolean;
  /** A call of this tab was rejected, or has long been hanging. */
  readonly hasFailed: boolean;
}

/** For a tab whose network has worked for a while. */
export function* judgeStatus(tab: string, status: StorageStatus, truth: StorageTruth): Generator<Fault> {
  const { storage, errorCode } = status;
  const text = `${tab} calls its storage ${storage}, with the error ${errorCode}`;
  const namesStorage = errorCode === 'STORAGE_FAILED';
  if (!truth.isBroken) {
    if (storage !== 'ready' || namesStorage) yield { kind: 'storage stays away', text };
  } else if (truth.hasFailed || storage !== 'ready') {
    if (storage !== 'unavailable' || !namesStorage) yield { kind: 'silent storage failure', text };
  }
}

/** For a watch whose network has worked for a while. @param shown undefined if the watch has no data */
export function* judgeCurrency(watch: string, shown: Receipts | undefined, committed: Receipts): Generator<Fault> {
  const missing = [...committed].filter((number) => !shown?.has(number));
  if (missing.length > 0) yield { kind: 'outdated watch', text: `${watch} lacks the writes ${missing}` };
}

/** A read may fail with these codes while the device is offline. A check demands data once the network works. */
export const passingCodesOf = (isOutage: boolean): readonly string[] => [
  'NOT_SYNCED',
  'REPLICA_BEHIND',
  ...(isOutage ? ['STORAGE_FAILED'] : []),
];

export interface ReportedError {
  readonly message: string;
  readonly extensions?: { readonly code?: unknown } | undefined;
}

/** A caller who sees errors makes the mutation again, so a queued one must have none. */
export function* judgeResult(what: string, isQueued: boolean, errors: readonly ReportedError[] = []): Generator<Fault> {
  for (const { message } of isQueued ? errors : [])
    yield { kind: 'queued write looks failed', text: `${what} is queued, and has the error "${message}"` };
}

/** What a device's result tells its caller. Only an error that says so leaves open whether the write is committed. */
export function outcomeOnDevice(errors: readonly ReportedError[] | undefined): Outcome {
  const [error] = errors ?? [];
  if (!error) return 'accepted';
  const isInDoubt = error.extensions?.code === 'OUTCOME_UNKNOWN' || /may have (?:counted|been)/.test(error.message);
  return isInDoubt ? 'unknown' : 'failed';
}
