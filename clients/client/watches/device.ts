/** What reads need of the user's session. The session satisfies these interfaces, so this folder need not know it. */
import type { RequestError } from '../../connection/request-error.ts';
import type { Store } from '../../connection/store.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import type { OnlineLink } from '../link/online-link.ts';
import type { CatchUps } from '../rows/catch-ups.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import type { WindowSizes } from '../rows/scopes.ts';
import type { ShownState } from '../rows/shown-state.ts';
import type { SeenState } from '../seen/seen-state.ts';
import { errorOf, isBypassed, type StorageState } from '../storage/transitions.ts';
import type { KeptValues } from '../values/kept-values.ts';

export interface ReadSession {
  readonly link: OnlineLink;
  readonly signal: AbortSignal;
  readonly shown: ShownState;
  readonly seen: Pick<SeenState, 'noteShown' | 'liveAnswers' | 'lastContact'>;
  readonly store: Pick<DeviceStore, 'copy' | 'settled'>;
  readonly catchUps: Pick<CatchUps, 'run' | 'flush' | 'isFirstDue'>;
  readonly autoSync: Pick<AutoSync, 'use' | 'verdictOn' | 'partialOffline' | 'queries'> | undefined;
  /** Whether the first attempt to sync has brought a manifest, or has failed. */
  readonly hasTried: boolean;
  /** Why a scope, or the whole sync, is refused. */
  readonly refusal: RequestError | undefined;
  grow(sizes: WindowSizes): void;
}

export interface Device {
  readonly session: ReadSession;
  /** Undefined without `autoSync`. */
  readonly kept: Pick<KeptValues, 'of' | 'take' | 'wake'> | undefined;
  readonly warnings: { serverAsked(request: ClientRequest, answer: { readonly data?: unknown } | undefined): void };
}

/** Where a read can get its answer. */
export interface Sources {
  readonly link: OnlineLink;
  readonly storage: Store<StorageState>;
  /** Undefined until the user's session has opened. */
  readonly device: Device | undefined;
}

/** @returns undefined while the device may only stand in for a server that does not answer */
export const usableDevice = ({ device, storage }: Sources): Device | undefined =>
  isBypassed(storage.get()) ? undefined : device;

export const storageErrorsOf = ({ storage }: Sources) => errorOf(storage.get())?.errors;
