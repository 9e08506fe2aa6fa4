/** What a session asks about the site at which it syncs. Only a client with a list of addresses has this. */
import type { Steps } from '../../../replica/environment/turns.ts';
import type { SyncBatch } from '../../sync/batch.ts';

export interface SitePort {
  /** Learns what the site holds. Call it before each attempt to sync. Never rejects. */
  prepare(signal: AbortSignal): Promise<void>;
  /**
   * Call it when the batch arrives.
   * @returns the steps that apply the batch, and keep the rows that its site lacks; undefined if the sync starts over
   */
  keeping<Result>(batch: SyncBatch, apply: (batch: SyncBatch) => Steps<Result>): (() => Steps<Result>) | undefined;
  /** @returns false if the device has moved for its scopes @throws {RequestError} no site can load a scope now */
  settled(): Promise<boolean>;
}
