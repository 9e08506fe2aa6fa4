/** What the client hands to the client of each user. */
import type { Connection } from '../../connection/connection.ts';
import type { User } from '../../connection/users.ts';
import type { FileSettings } from '../../files/user-files.ts';
import type { StorageKind } from '../../storage/memory-storage.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { StorageMonitor } from '../storage/storage-monitor.ts';
import type { ChunkLoader } from './chunk-loader.ts';
import type { OptionalChunks } from './optional-code.ts';
import type { CheckedOptions } from './options.ts';

/** What the users of one client share. */
export interface ClientParts {
  readonly connection: Connection;
  readonly storage: DeviceStorage;
  readonly storageKind: StorageKind;
  readonly monitor: StorageMonitor;
  readonly chunk: ChunkLoader;
  readonly optional: OptionalChunks;
  readonly options: CheckedOptions;
  readonly fileSettings: FileSettings;
  /** False with a list of addresses: only the device knows which site has the documents of a query. */
  readonly answersEarly: boolean;
  /** Is called after a mutation that only the server has run, which may have signed somebody in or out. */
  serverRan(): void;
}

export interface UserClientOptions {
  readonly user: User;
  readonly lastSignedIn: User | undefined;
  /** Ends the link. */
  readonly signal: AbortSignal;
  /** Resolves once the former session has closed. */
  readonly after: Promise<void>;
  /** Is called when the session has opened, and whenever its store may have changed. */
  changed(): void;
  /** @see SessionOptions */
  cleared(): void;
  /** Replaces the session by a new one of the same user. */
  reopen(): void;
}
