/** Runs a watch's operation on the device, and turns the engine's answers into events. It holds nothing back. */
import type { LocalAnswer, LocalRequest } from '../../device/engine-types.ts';
import type { ShownState } from '../rows/shown-state.ts';
import type { Cause, WatchEvent } from './states.ts';

/** What fills the holes of a query. */
export type Fillers = Pick<LocalRequest, 'values' | 'partial'>;

export interface DeviceRun {
  readonly shown: ShownState;
  readonly request: LocalRequest;
  fillers(): Fillers;
  send(event: WatchEvent): void;
  /** Begins another run in the place of this one. */
  restart(cause: Cause): void;
}

export function startDeviceRun(run: DeviceRun, firstCause: Cause, signal: AbortSignal): void {
  const { shown, send } = run;
  const { values, partial } = run.fillers();
  let pendingCause: Cause | undefined = firstCause;
  const take = (answer: LocalAnswer) => {
    const cause = pendingCause ?? (shown.isShowingWrite ? 'ownWrite' : 'sync');
    pendingCause = undefined;
    if (answer.kind === 'answered') return send({ kind: 'deviceAnswered', result: answer.result, cause });
    // The engine keeps the fillers with which a run has begun. Newer ones matter only once the query has holes.
    const now = run.fillers();
    if (now.values !== values || now.partial !== partial) return run.restart(cause);
    send({ kind: 'deviceLacks', uncovered: answer, values, cause });
  };
  shown.watch({ ...run.request, values, partial }, take, signal);
  if (pendingCause === undefined) return;
  // The rows may change during a long scan, so the first answer may be newer than the server's last.
  if (pendingCause === 'handover') pendingCause = 'start';
  send({ kind: 'deviceScanning' });
}
