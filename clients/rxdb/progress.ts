/** What a replication stores beside its documents, in RxDB's checkpoint. Null stands for nothing. */

import type { EditMoment } from '../connection/moments.ts';
import { newKey } from '../connection/random.ts';
import type { Tokens } from '../connection/reader.ts';
import { stampFrom } from '../connection/site-clock.ts';
import { type Basis, isEdited, type Standing, withUnknownBasis } from './edits.ts';
import type { LocalCopy } from './local-copy.ts';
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

/** What former releases store instead. A tab that still runs one needs these members, and loads everything again. */
interface Former {
  readonly checkpoint: { readonly token: string } | null;
  readonly created: readonly string[];
  readonly refused: string | null;
  readonly load: string;
  readonly isLoading: boolean;
}

const unused: Former = { checkpoint: null, created: [], refused: null, load: '', isLoading: false };

export type Stored = Former &
  Partial<Omit<Progress, 'push'>> & {
    readonly push: (Pick<Push, 'key' | 'rows' | 'isAnswered'> & Partial<Push>) | null;
  };

export interface LedgerOptions {
  readonly copy: LocalCopy;
  readonly schemaVersion: number;
  load(): Promise<{ readonly stored: Stored; readonly savedAt: number } | undefined>;
  /** @throws if the replication has ended: nothing more may be sent */
  save(stored: Stored): Promise<void>;
}

export const newRound = (): string => newKey().slice(0, 8);

export const idsOf = ({ rows }: Pick<Push, 'rows'>): string[] => rows.map((row) => row.newDocumentState._id);

const begun = (): Progress => ({
  tokens: null,
  round: newRound(),
  client: newKey(),
  push: null,
  postponed: [],
  unread: [],
  lacksConflicts: false,
  sentUpTo: null,
});

export class Ledger {
  readonly #options: LedgerOptions;
  #progress = begun();

  constructor(options: LedgerOptions) {
    this.#options = options;
  }

  get progress(): Progress {
    return this.#progress;
  }

  get standing(): Standing {
    const { tokens, round } = this.#progress;
    return { token: tokens?.oldest ?? tokens?.newest, round };
  }

  /** Another tab may have been at work meanwhile. @param takeovers how often the collection has changed hands */
  async load(takeovers: number): Promise<void> {
    const { load, schemaVersion } = this.#options;
    const found = await load();
    if (found === undefined || (found.stored.takeovers ?? 0) !== takeovers) {
      this.#progress = { ...begun(), hasKnownOwner: true, takeovers, written: undefined, schemaVersion };
      return await this.save({});
    }
    const { stored, savedAt } = found;
    this.#progress = { ...begun(), ...stored, push: await this.#complete(stored.push, savedAt) };
    // A migration changes documents, and leaves them in their places in the storage.
    if (stored.schemaVersion !== schemaVersion) this.#progress = { ...this.#progress, sentUpTo: null, schemaVersion };
    if (stored.client === undefined || stored.checkpoint !== null) await this.#upgrade(stored);
  }

  async save(change: Partial<Progress>): Promise<void> {
    this.#progress = { ...this.#progress, ...change };
    await this.#options.save({ ...this.#progress, ...unused });
  }

  /** A push of a former release was stored after its edits, and before its first attempt. */
  async #complete(push: Stored['push'], savedAt: number): Promise<Push | null> {
    if (push === null) return null;
    const documents = await this.#options.copy.read(push.writtenAt === undefined ? idsOf(push) : []);
    const writtenAt = Math.min(savedAt, ...Array.from(documents.values(), ({ made }) => made.last));
    return { basedOn: null, writtenAt, isAll: true, since: stampFrom(savedAt), ...push };
  }

  /** W33. Takes over what a former release has stored. */
  async #upgrade({ checkpoint, isLoading, created, refused }: Former): Promise<void> {
    const { copy } = this.#options;
    const edited: string[] = [];
    await copy.scan(this.#progress.sentUpTo, async (documents) => {
      for (const [id, found] of documents) if (isEdited(found)) edited.push(id);
    });
    await copy.change(edited, (_, local) => withUnknownBasis(local));
    const token = isLoading ? undefined : checkpoint?.token;
    await this.save({
      tokens: token === undefined ? null : { newest: token, lasting: token },
      round: newRound(),
      unread: [...this.#progress.unread, ...created, ...(refused === null ? [] : [refused])],
      lacksConflicts: token !== undefined,
    });
  }
}
