/**
 * Makes the attempts of one run of the sync, until its signal ends them. A load uses a compressed HTTP request of its
 * own, so that live edits never queue behind it. It uses the socket only where such requests fail.
 */
import { ignore } from '../../common/ignore.ts';
import { modeDocument } from '../../common/sync-documents.ts';
import { bulkOf } from '../connection/bulk.ts';
import type { Connection } from '../connection/connection.ts';
import { probes } from '../connection/documents.ts';
import { pause } from '../connection/pause.ts';
import { BlockedError, isServerFault, RequestError } from '../connection/request-error.ts';
import { RateLimit, Refusals } from '../connection/retry-after.ts';
import { anySignal, timeoutSignal } from '../connection/signals.ts';
import type { User } from '../connection/users.ts';
import type { SyncEvent } from './state.ts';
import type { Way } from './sync-request.ts';

export interface AskedSync {
  readonly variables: object;
  /** Resolves when the next event may come. */
  take(event: SyncEvent): Promise<void>;
}

export interface SyncRun {
  readonly connection: Connection;
  readonly user: User;
  readonly signal: AbortSignal;
  needsSocket(): boolean;
  /** Begins an attempt. */
  ask(way: Way): Promise<AskedSync>;
  /** The attempt has ended early. @param refusal if the server gave one */
  lost(refusal: RequestError | undefined): void;
  waiting(error: RequestError): void;
  /** Ends the pause before the next attempt. */
  hurry(): AbortSignal;
}

interface SyncData {
  readonly sync: SyncEvent;
}

const extensions = { causality: false, roaming: true };

/** After so many requests in a row without an event, a socket that answers takes the load. */
const mostSilentRequests = 2;

const probeMilliseconds = 5_000;

/** @throws {RequestError} a final error */
export async function runSync(run: SyncRun): Promise<void> {
  const { connection, user, signal } = run;
  // The connection keeps the user's rate limit itself.
  const refusals = new Refusals(new RateLimit(), run.waiting);
  let takesSocket = false;
  // A load leaves the socket after one failure, so only this subscription learns why none opens.
  const waiting = (error: RequestError) => takesSocket && run.waiting(error);
  // The socket opens during a load, and so is ready for what follows.
  if (!run.needsSocket())
    void connection.follow(probes.token, () => ({}), ignore, signal, { user, waiting }).catch(ignore);
  for (let failures = 0; !signal.aborted;) {
    await refusals.passed(failures, signal);
    const outcome = run.needsSocket() ? 'unavailable' : await overHttp(run, refusals);
    failures = outcome === 'advanced' ? 0 : failures + 1;
    if (outcome === 'advanced' || signal.aborted) continue;
    const isSilent = outcome === 'silent' && failures >= mostSilentRequests;
    takesSocket = outcome === 'unavailable' || (isSilent && (await socketAnswers(run)));
    if (takesSocket && (await overSocket(run))) failures = 1;
    await pause(failures - 1, signal, run.hurry());
  }
}

async function overHttp(run: SyncRun, refusals: Refusals): Promise<'advanced' | 'silent' | 'refused' | 'unavailable'> {
  const { connection, user, signal, waiting } = run;
  const { take, variables } = await run.ask('http');
  let hasAdvanced = false;
  const next = ({ sync }: SyncData) => {
    hasAdvanced ||= sync.changes.some(({ rows, patches, removed }) => rows ?? patches ?? removed);
    refusals.end();
    return take(sync);
  };
  try {
    const outcome = await bulkOf(connection).run({ query: modeDocument, variables, extensions }, next, {
      user,
      signal,
      waiting,
    });
    if (outcome === 'unavailable') return outcome;
    if (!hasAdvanced) run.lost(undefined);
  } catch (error) {
    const refusal = error instanceof RequestError ? error : undefined;
    const isBlocked = error instanceof BlockedError;
    if (refusal && !refusal.isTemporary && !isBlocked) throw refusal;
    if (refusal && (isBlocked || isServerFault(refusal))) waiting(refusal);
    else if (refusal) refusals.met(refusal);
    run.lost(refusal);
    if (refusal) return 'refused';
  }
  return hasAdvanced ? 'advanced' : 'silent';
}

/** A load tries a request again once the socket is lost. @returns whether an event has come */
async function overSocket(run: SyncRun): Promise<boolean> {
  const { connection, user, waiting, hurry } = run;
  const ended = new AbortController();
  let asked: AskedSync | undefined;
  let hasAdvanced = false;
  const variables = async () => {
    asked = await run.ask('socket');
    return asked.variables;
  };
  const next = ({ sync }: SyncData) => {
    hasAdvanced = true;
    void asked?.take(sync);
  };
  const lost = (refusal?: RequestError) => {
    run.lost(refusal);
    if (!run.needsSocket() && refusal === undefined) ended.abort();
  };
  const members = () => ({ extensions });
  await connection.follow(modeDocument, variables, next, anySignal([run.signal, ended.signal]), {
    user,
    lost,
    waiting,
    hurry,
    members,
  });
  return hasAdvanced;
}

function socketAnswers({ connection, signal }: SyncRun): Promise<boolean> {
  const ended = anySignal([signal, timeoutSignal(probeMilliseconds)]);
  return connection.send(probes.typename, {}, ended).then(Boolean, () => false);
}
