/** Tells `error$` of a replication what went wrong, or the console if nobody listens. */
import { errorToPlainJson, newRxError } from 'rxdb';
import type { RxReplicationState } from 'rxdb/plugins/replication';
import type { PushedRow } from './remote.ts';

/** @param row is given if its edits were refused */
export function report(
  { subjects }: RxReplicationState<unknown, unknown>,
  name: string,
  error: unknown,
  row?: PushedRow,
): void {
  const errors = error instanceof Error ? [errorToPlainJson(error)] : [];
  const pushRows = row && [
    { newDocumentState: row.newDocumentState, assumedMasterState: row.assumedMasterState ?? undefined },
  ];
  const reported = newRxError(row ? 'RC_PUSH' : 'RC_PULL', { errors, ...(pushRows && { pushRows }) });
  if (subjects.error.observed) subjects.error.next(reported);
  else console.error(`the replication of ${name} reports:`, error, ...(pushRows ?? []));
}
