/** What a replication stores beside its documents, in RxDB's checkpoint. Null stands for nothing. */

import type { EditMoment } from '../connection/moments.ts';
import { newKey } from '../connection/random.ts';
import type { Tokens } from '../connection/reader.ts';
import type { Basis } from './edits.ts';
import type { PushedRow } from './remote.ts';

export interface Push {
  readonly key: string;
  readonly rows: readonly PushedRow[];
  readonly basedOn: Basis;
  readonly writtenAt: number;
  readonly moment?: EditMoment | undefined;
  /** Whether it has all edits that its documents had. */
  readonly isAll: boolean;
  /** Its idempotency stamp, from before its first attempt. */
  readonly since: string | null;
  readonly isAnswered: boolean;
}

export interface Progress {
  readonly tokens: Tokens | null;
  /** @see Standing.round */
  readonly round: string;
  /** Names the writer of all pushes. */
  readonly client: string;
  /** The push that is not done yet. */
  readonly push: Push | null;
  /** Pushes that may have counted, and have let others pass. */
  readonly postponed: readonly Push[];
  /** Documents that may differ from the server's, though no change of them arrives. */
  readonly unread: readonly string[];
  /** Whether a former release has loaded documents, without their conflicts. */
  readonly lacksConflicts: boolean;
  /** The place in the storage up to which all edits were sent. */
  readonly sentUpTo: unknown;
  /** The version of the collection's schema for which `sentUpTo` holds. */
  readonly schemaVersion?: number;
  /** The causality token of the last push: replicas may be behind each other. */
  readonly written?: string | undefined;
  /** Missing in the first format, which has no owner: its unsent edits may belong to a user who is not signed in. */
  readonly hasKnownOwner?: true;
  /** How often the collection had changed hands when this progress began. */
  readonly takeovers?: number;
}

export const newRound = (): string => newKey().slice(0, 8);

export const idsOf = ({ rows }: Pick<Push, 'rows'>): string[] => rows.map((row) => row.newDocumentState._id);

export const begun = (): Progress => ({
  tokens: null,
  round: newRound(),
  client: newKey(),
  push: null,
  postponed: [],
  unread: [],
  lacksConflicts: false,
  sentUpTo: null,
});
