/**
 * One step of the replication: sends the edits of the app, then stores what the server has.
 *
 * Why each edit counts once: a push is stored with its idempotency key before it is sent, and repeated as it is until
 * there is an answer. Only then do the pushed states become the known ones, and later edits are differences from them.
 *
 * W5. Only the server's final verdict on a document, given to the user of the copy, takes its edits back. The app is
 * then handed them.
 */
import { newKey } from '../connection/connection.ts';
import type { Lane } from '../connection/lane.ts';
import { BlockedError, isDenial, isUndecided, notSignedIn, RequestError } from '../connection/request-error.ts';
import { type Found, isEdited, type Local, type LocalCopy } from './local-copy.ts';
import { type Fields, type IsCounter, merged, type State } from './merge.ts';
import type { DocumentState, PulledPage, PushedRow, Remote } from './remote.ts';

interface Push {
  readonly key: string;
  readonly rows: readonly PushedRow[];
  readonly isAnswered: boolean;
}

/** What outlives the tab. Null stands for nothing. */
export interface Progress {
  readonly checkpoint: { readonly token: string } | null;
  /** The push that is not done yet. */
  readonly push: Push | null;
  /** Documents that go unless a pull brings them: new ones that were pushed, and edited ones the server took away. */
  readonly created: readonly string[];
  /** Pushed edits that no pull has brought back yet. Missing in earlier formats. */
  readonly edited?: readonly string[];
  /** A document whose edits the server refused, until it is as the server has it. */
  readonly refused: string | null;
  /** The name of the last load of the whole collection. Documents of an earlier one are gone once it is complete. */
  readonly load: string;
  readonly isLoading: boolean;
  /** The place in the storage up to which all edits were sent. */
  readonly sentUpTo: unknown;
  /** The version of the collection's schema for which `sentUpTo` holds. Missing in earlier formats. */
  readonly schemaVersion?: number;
  /** The causality token of the last push, until a pull has shown it: replicas may be behind each other. */
  readonly written: string | undefined;
  /** Missing in the first format, which has no owner: its unsent edits may belong to a user who is not signed in. */
  readonly hasKnownOwner?: true;
  /** How often the collection had changed hands when this progress began. */
  readonly takeovers?: number;
}

export interface SynchronizationOptions {
  readonly copy: LocalCopy;
  readonly remote: Remote;
  /** Has the ids of the documents that the app has written. */
  readonly lane: Lane;
  readonly counters: readonly string[];
  readonly isCounter: IsCounter;
  readonly schemaVersion: number;
  load(): Promise<Progress | undefined>;
  /** @throws if the replication has ended: nothing more may be sent */
  save(progress: Progress): Promise<void>;
  /** The edits of a document were refused, and are undone. */
  refused(error: Error, row: PushedRow): void;
}

const begun: Progress = {
  checkpoint: null,
  push: null,
  created: [],
  refused: null,
  load: '',
  isLoading: false,
  sentUpTo: null,
  written: undefined,
  hasKnownOwner: true,
};

const rowsAtOnce = 100;

const tooMuch: ReadonlySet<string> = new Set(['PAYLOAD_TOO_LARGE', 'OPERATION_TOO_COSTLY']);

export class Synchronization {
  readonly #options: SynchronizationOptions;
  #foundEdits = () => {};
  /** Resolves once the lane has the edits of former sessions. */
  readonly hasFoundEdits = new Promise<void>((resolve) => {
    this.#foundEdits = resolve;
  });
  #progress = begun;
  /** Undefined until the edits of former sessions are found. */
  #scannedUpTo: unknown;
  #pageSize = 1_000;
  /** The documents that have stepped aside in this step. */
  readonly #postponed = new Map<string, RequestError>();

  constructor(options: SynchronizationOptions) {
    this.#options = options;
  }

  /**
   * @param takeovers how often the collection has changed hands
   * @throws if something is left to do: call it again later
   */
  async run(takeovers: number): Promise<void> {
    // Another tab may have been at work meanwhile.
    const stored = await this.#options.load();
    const progress = stored !== undefined && (stored.takeovers ?? 0) === takeovers ? stored : { ...begun, takeovers };
    // A migration changes documents, and leaves them in their places in the storage.
    const { schemaVersion } = this.#options;
    this.#progress =
      progress.schemaVersion === schemaVersion ? progress : { ...progress, sentUpTo: null, schemaVersion };
    this.#postponed.clear();
    await this.#push();
    await this.#pull();
    const [fault] = this.#postponed.values();
    if (fault !== undefined) throw fault;
  }

  async #save(change: Partial<Progress>): Promise<void> {
    this.#progress = { ...this.#progress, ...change };
    await this.#options.save(this.#progress);
  }

  async #push(): Promise<void> {
    const { copy, lane } = this.#options;
    if (this.#scannedUpTo === undefined) await this.#findEdits();
    lane.publish();
    if (this.#progress.push !== null) await this.#finish(this.#progress.push);
    await this.#undo();
    // Each alone, as the server is likely to refuse it again.
    const aside = lane.aside.filter(([id]) => !this.#postponed.has(id)).reverse();
    for (let size = rowsAtOnce; ; ) {
      const due = aside.length > 0 ? aside.splice(-1) : lane.due(size);
      if (due.length === 0) break;
      const rows: PushedRow[] = [];
      const documents = await copy.read(due.map(([id]) => id));
      for (const [id] of due) {
        this.#postponed.delete(id);
        const local = documents.get(id);
        if (local?.fault !== undefined) await this.#discard(id, local, local.fault);
        else if (local !== undefined && isEdited(local)) rows.push(rowOf(id, local));
      }
      if (rows.length > 0) {
        const push = { key: newKey(), rows, isAnswered: false };
        await this.#save({ push });
        const isDone = await this.#finish(push);
        size = isDone ? rowsAtOnce : Math.ceil(rows.length / 2);
        if (!isDone) continue;
      }
      // A further edit has put its document into the lane again.
      lane.remove(due.flatMap(([id, made]) => (lane.get(id) === made && !this.#postponed.has(id) ? [id] : [])));
    }
    const { sentUpTo, hasKnownOwner } = this.#progress;
    if (lane.aside.length > 0 || (sentUpTo === this.#scannedUpTo && hasKnownOwner)) return;
    await this.#save({ sentUpTo: this.#scannedUpTo, hasKnownOwner: true });
  }

  async #findEdits(): Promise<void> {
    const { copy, lane } = this.#options;
    const { sentUpTo, push, refused } = this.#progress;
    // It is not certain yet what the server has of these, and so whether they differ from that.
    const unsettled = new Set([refused, ...(push?.rows ?? []).map(({ newDocumentState }) => newDocumentState._id)]);
    this.#scannedUpTo = await copy.scan(sentUpTo, async (documents) => {
      for (const [id, found] of documents) if (isEdited(found) || unsettled.has(id)) lane.add(id, found.made);
    });
    lane.takeOver();
    this.#foundEdits();
  }

  /** Takes back the edits of a document that JSON cannot hold, which were made while no replication ran. */
  async #discard(id: string, local: Local, fault: RequestError): Promise<void> {
    this.#options.refused(fault, rowOf(id, local));
    await this.#save({ refused: id });
    await this.#options.copy.change([id], (_, present) =>
      present.fault ? { fields: present.known?.fields ?? null, known: present.known } : present,
    );
    await this.#undo();
  }

  #note(documents: ReadonlyMap<string, Found>): void {
    const { lane } = this.#options;
    for (const [id, found] of documents) if (isEdited(found) && lane.get(id) === undefined) lane.add(id, found.made);
  }

  /** @returns false if the server refused the push as a whole: its documents must be sent in smaller groups */
  async #finish(push: Push): Promise<boolean> {
    const refusal = push.isAnswered ? undefined : await this.#send(push);
    if (refusal !== undefined && push.rows.length > 1) {
      await this.#save({ push: null });
      return false;
    }
    const [row] = push.rows;
    if (row !== undefined && refusal !== undefined) {
      if (isUndecided(refusal)) {
        this.#postponed.set(row.newDocumentState._id, refusal);
        this.#options.lane.setAside(row.newDocumentState._id, refusal);
        await this.#save({ push: null });
        return true;
      }
      this.#options.refused(refusal, row);
    }
    const { load, created, edited = [] } = this.#progress;
    const sent = new Map(push.rows.map(({ newDocumentState: state }) => [state._id, stateOf(state)]));
    const ids = [...sent.keys()];
    // A refused state counts as known, too, until the one of the server replaces it: so each edit is undone once.
    await this.#options.copy.change(ids, (id, { fields }) => ({ fields, known: known(sent.get(id), load) }));
    if (refusal === undefined) {
      const isNew = push.rows.flatMap((row) => (row.assumedMasterState ? [] : [row.newDocumentState._id]));
      const isChanged = push.rows.flatMap((row) =>
        row.assumedMasterState && !row.newDocumentState._deleted ? [row.newDocumentState._id] : [],
      );
      await this.#save({ push: null, created: [...created, ...isNew], edited: [...edited, ...isChanged] });
    } else {
      await this.#save({ push: null, refused: ids[0] ?? null });
      await this.#undo();
    }
    return true;
  }

  /** @returns the refusal, if the server has refused the documents @throws if it is not known whether they count */
  async #send(push: Push): Promise<RequestError | undefined> {
    const { remote, counters } = this.#options;
    const isInDoubt = remote.isSignedOut && !this.#progress.hasKnownOwner;
    let written: string | undefined;
    try {
      written = await remote.push(push.rows, counters, push.key);
    } catch (error) {
      if (!(error instanceof RequestError) || error instanceof BlockedError) throw error;
      if (isInDoubt && isDenial(error)) throw notSignedIn();
      return error;
    }
    await this.#save({ push: { ...push, isAnswered: true }, written });
    return undefined;
  }

  /** Takes back the refused edits of a document. Those that the app has made since stay, and are sent later. */
  async #undo(): Promise<void> {
    const { refused } = this.#progress;
    if (refused === null) return;
    await this.#store(await this.#options.remote.find([refused]));
    await this.#save({ refused: null });
  }

  async #pull(): Promise<void> {
    const { copy } = this.#options;
    for (let hasMore = true; hasMore; ) {
      const page = await this.#nextPage();
      if (page.initial) await this.#save({ load: Date.now().toString(36), isLoading: true });
      const newest = new Map(page.documents.map((state) => [state._id, stateOf(state)]));
      const kept = await this.#store(newest);
      const created = [...this.#progress.created.filter((id) => !newest.has(id)), ...kept];
      const edited = this.#progress.edited?.filter((id) => !newest.has(id)) ?? [];
      await this.#save({ checkpoint: page.checkpoint, created, edited, written: undefined });
      ({ hasMore } = page);
    }
    await this.#readUnwritten();
    const { created, isLoading, load } = this.#progress;
    // What was pushed and did not come back is not for this copy: it does not match, or may not be seen.
    const kept = await this.#remove(created);
    if (isLoading) {
      this.#scannedUpTo = await copy.scan(null, async (documents) => {
        this.#note(documents);
        const gone = [...documents].flatMap(([id, { known }]) => (known && known.load !== load ? [id] : []));
        for (const id of await this.#remove(gone)) kept.add(id);
      });
    }
    if (isLoading || created.length > 0) await this.#save({ created: [...kept], isLoading: false });
  }

  /** An edit of nothing but fields that the server sets writes nothing, so no pull corrects the copy. */
  async #readUnwritten(): Promise<void> {
    for (let ids = this.#progress.edited ?? []; ids.length > 0; ids = ids.slice(rowsAtOnce)) {
      const kept = await this.#store(await this.#options.remote.find(ids.slice(0, rowsAtOnce)));
      await this.#save({ edited: ids.slice(rowsAtOnce), created: [...this.#progress.created, ...kept] });
    }
  }

  /** Asks for fewer documents if they are too large, or cost too much, to come at once. */
  async #nextPage(): Promise<PulledPage> {
    const { checkpoint, written } = this.#progress;
    for (;;) {
      try {
        return await this.#options.remote.pull(checkpoint, this.#pageSize, written);
      } catch (error) {
        const isTooMuch = error instanceof RequestError && tooMuch.has(error.code);
        if (!isTooMuch || this.#pageSize === 1) throw error;
        this.#pageSize = Math.ceil(this.#pageSize / 4);
      }
    }
  }

  #remove(ids: readonly string[]): Promise<Set<string>> {
    return this.#store(new Map(ids.map((id) => [id, null])));
  }

  /**
   * Stores states of the server under the unsent edits. An edited document that is gone stays until the server has
   * judged the edit.
   * @returns the ids of these documents
   */
  async #store(newest: ReadonlyMap<string, State>): Promise<Set<string>> {
    const { copy, isCounter } = this.#options;
    const { load } = this.#progress;
    const kept = new Set<string>();
    await copy.change([...newest.keys()], (id, local) => {
      const state = newest.get(id) ?? null;
      if (state === null && local.fields !== null && local.known !== undefined && isEdited(local)) kept.add(id);
      if (kept.has(id) || local.fault !== undefined) return local;
      return { fields: merged(local.fields, local.known?.fields ?? null, state, isCounter), known: known(state, load) };
    });
    return kept;
  }
}

const known = (fields: State | undefined, load: string) => (fields == null ? undefined : { fields, load });

const stateOf = ({ _id, _deleted, ...fields }: DocumentState): State => (_deleted ? null : fields);

const documentState = (_id: string, fields: Fields | null): DocumentState => ({
  ...fields,
  _id,
  _deleted: fields === null,
});

const rowOf = (id: string, { fields, known }: Local): PushedRow => ({
  assumedMasterState: known ? documentState(id, known.fields) : null,
  newDocumentState: documentState(id, fields),
});
