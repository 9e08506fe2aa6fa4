/** What mutations need of the rest of the client. */
import type { Status } from '../../connection/status.ts';
import type { Store } from '../../connection/store.ts';
import type { User } from '../../connection/users.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import type { ClientRequest, FileVariable } from '../api/requests.ts';
import type { Log, WaitFor } from '../api/types.ts';
import type { SessionFiles } from '../files/session-files.ts';
import type { OnlineLink } from '../link/online-link.ts';
import type { OperationQueue } from '../queue/operation-queue.ts';
import type { CatchUps } from '../rows/catch-ups.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import type { ShownState } from '../rows/shown-state.ts';
import type { SeenState } from '../seen/seen-state.ts';
import type { StorageState } from '../storage/transitions.ts';
import type { HeldNumbers } from './held-numbers.ts';

export interface MutationDefaults {
  readonly waitFor: WaitFor;
  readonly listRefusals: boolean;
}

export interface MutationsOptions {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  readonly log: Log | undefined;
  /** The options that the app has set for all its mutations. */
  readonly defaults: MutationDefaults;
  /** Is called after a mutation that only the server has run, because that may have set or deleted a cookie. */
  serverRan(): void;
  /** @returns the ids of the files; undefined if the server does not answer @throws {RequestError} */
  uploadFromMemory(files: readonly FileVariable[]): Promise<readonly string[] | undefined>;
}

export interface MutationSession {
  readonly signal: AbortSignal;
  readonly status: Status;
  readonly shown: ShownState;
  readonly seen: SeenState;
  readonly queue: OperationQueue;
  readonly store: DeviceStore;
  readonly catchUps: CatchUps;
  readonly autoSync: { freeSpace(): Promise<boolean> } | undefined;
  /** Whether the first attempt to sync has brought a schema, or has failed. */
  readonly hasTried: boolean;
  readonly isCleared: boolean;
  /** Whether `url` can lead to more than one site. */
  readonly mayMove: boolean;
  /** Makes this tab the one that sends. */
  lead(): Promise<void>;
  /** @returns false if the session or the signal ends before the condition holds */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean>;
}

/** The parts that exist only once the user's session has opened. */
export interface MutationDevice {
  readonly session: MutationSession;
  /** The code for files and numbers comes with optional chunks. */
  readonly later: {
    readonly hasUnsentFiles: boolean;
    readonly files: SessionFiles | undefined;
    /** @throws {RequestError} */
    openFiles(): Promise<SessionFiles>;
    /** @returns undefined if that code does not load soon */
    heldNumbers(): Promise<Pick<HeldNumbers, 'attempt'> | undefined>;
    /** @returns undefined if the request names no file */
    filesFor(body: object): Promise<SessionFiles | undefined>;
  };
  /** @see OutboxWrite.formerUser */
  readonly formerUser: User | undefined;
  readonly warnings: { mutationTried(request: ClientRequest, operation: QueuedOperation, trial: Trial): void };
}
