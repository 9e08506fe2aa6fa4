/**
 * Makes a site delete the bytes of erased documents from its disks, its log and its snapshots (X28). Out of reach are
 * their ids, earlier backups, Redis's own files, the memory of processes, and blocks that the file system has freed.
 */

export interface Forgetting {
  /**
   * Asks each replica, the log and the snapshots to forget what is no longer in the state. Resolves once the request is
   * in the log; the work then finishes by itself. Requests that come close together share one round of work.
   * @returns the number of the request, for `status` at any replica of this site
   * @throws {StoreUnavailableError} the replica is cut off, or a replica does not read the format: ask again
   */
  request(): Promise<number>;
  /** @param request by default, the newest that this replica has applied */
  status(request?: number): ForgettingStatus;
}

export interface ForgettingStatus {
  /** Whether the log, the snapshots and all running replicas are done. Replicas that are away do not count. */
  readonly isDone: boolean;
  /** Whether the log and the snapshots are done. */
  readonly isSiteDone: boolean;
  /** X28. Names the folders that the last round has left in buckets, as another site may need them. */
  readonly leftSnapshots?: string;
  /** This replica comes first. */
  readonly replicas: readonly ForgettingReplica[];
}

export interface ForgettingReplica {
  readonly name: string;
  /** `AWAY`: it does not run, or is cut off, and finishes on its return. */
  readonly state: 'DONE' | 'WORKING' | 'AWAY';
  /** What holds up its work on its folder, or on the log and the snapshots. It keeps trying. */
  readonly problem: string | undefined;
}

/** The name under which a restore writes to a backup's store. No replica of that name has to forget. */
export const restorerName = 'tideline-restore';
