/**
 * Sends the edits of the app.
 *
 * Why each edit counts once: a push is stored with its idempotency key before it is sent, and repeated as it is until
 * there is an answer. Only then do the pushed states become the known ones, and later edits are differences from them.
 *
 * W5. Only the server's final verdict on a document, given to the user of the copy, takes its edits back. The app is
 * then handed them.
 */
import { newKey } from '../connection/connection.ts';
import type { Lane, Made } from '../connection/lane.ts';
import { PostponedError } from '../connection/pushes.ts';
import { BlockedError, isDenial, isUndecided, notSignedIn, RequestError } from '../connection/request-error.ts';
import { allEdits, atOnce, firstEdits, isEdited, type Local, type Part, withAnswer } from './edits.ts';
import type { LocalCopy } from './local-copy.ts';
import type { State } from './merge.ts';
import { idsOf, type Ledger, type Push } from './progress.ts';
import type { Receiving } from './receiving.ts';
import type { DocumentState, PushedRow, Remote } from './remote.ts';

export interface SendingOptions {
  readonly copy: LocalCopy;
  readonly ledger: Ledger;
  readonly remote: Remote;
  readonly receiving: Receiving;
  /** Has the ids of the documents that the app has written. */
  readonly lane: Lane;
  /** The edits of a document were refused, and are undone once this has resolved. */
  refused(id: string, row: PushedRow, error: RequestError): Promise<void>;
  /** The server has taken a push. */
  taken(): void;
}

type Due = readonly (readonly [string, Made])[];

const rowsAtOnce = 100;

export class Sending {
  readonly #options: SendingOptions;
  #foundEdits = () => {};
  /** Resolves once the lane has the edits of former sessions. */
  readonly hasFoundEdits = new Promise<void>((resolve) => {
    this.#foundEdits = resolve;
  });
  /** Undefined until the edits of former sessions are found. */
  #scannedUpTo: { readonly place: unknown } | undefined;
  /** The documents that have stepped aside since they were last tried. */
  readonly #deferred = new Map<string, RequestError>();
  /** Documents whose first edits were refused. The later ones may mend that, so all are sent as one. */
  readonly #joined = new Set<string>();

  constructor(options: SendingOptions) {
    this.#options = options;
  }

  /** Why a document stands aside, if one does. */
  get obstacle(): RequestError | undefined {
    const [error] = this.#deferred.values();
    return error;
  }

  /** Sends all that is due. @param isRetry also the documents that stand aside @throws if an answer is missing */
  async run(isRetry: boolean): Promise<void> {
    const { ledger, lane } = this.#options;
    this.#scannedUpTo ??= { place: await this.#findEdits() };
    lane.publish();
    if (isRetry) this.#deferred.clear();
    const postponed = isRetry ? ledger.progress.postponed : [];
    if (ledger.progress.push !== null) await this.#finish(ledger.progress.push);
    for (const push of postponed) {
      await ledger.save({ push, postponed: ledger.progress.postponed.filter(({ key }) => key !== push.key) });
      await this.#finish(push);
    }
    // Each alone, as the server is likely to refuse it again.
    for (const [id, made] of lane.aside) {
      if (this.#deferred.has(id)) continue;
      this.#joined.add(id);
      await this.#sendFirst([[id, made]]);
    }
    for (let size = rowsAtOnce, due = lane.due(size); due.length > 0; due = lane.due(size))
      size = await this.#sendFirst(due);
    const { sentUpTo, hasKnownOwner } = ledger.progress;
    const { place } = this.#scannedUpTo;
    if (lane.aside.length > 0 || (JSON.stringify(sentUpTo) === JSON.stringify(place) && hasKnownOwner)) return;
    await ledger.save({ sentUpTo: place ?? null, hasKnownOwner: true });
  }

  /** @returns the place in the storage up to which it has looked */
  async #findEdits(): Promise<unknown> {
    const { copy, ledger, lane } = this.#options;
    const { sentUpTo, push, postponed } = ledger.progress;
    // It is not certain yet what the server has of these, and so whether they differ from that.
    const unsettled = new Set([...(push ? idsOf(push) : []), ...postponed.flatMap(idsOf)]);
    const place = await copy.scan(sentUpTo, async (documents) => {
      for (const [id, found] of documents) if (isEdited(found) || unsettled.has(id)) lane.add(id, found.made);
    });
    lane.takeOver();
    this.#foundEdits();
    return place;
  }

  /**
   * Sends the oldest edits of the first document, and those of others that were made at once and on the same basis.
   * @returns how many documents the next push may have
   */
  async #sendFirst(waiting: Due): Promise<number> {
    const { ledger, lane } = this.#options;
    const time = waiting[0]?.[1].last ?? 0;
    const end = waiting.findIndex(([, { last }]) => Math.abs(last - time) > atOnce);
    const due = end < 0 ? waiting : waiting.slice(0, end);
    const edits = await this.#editsOf(due);
    const [first] = edits;
    const chosen = edits.filter(({ part }) => first && isAlike(part, first.part));
    const left = new Set(edits.flatMap((edit) => (edit.part.isAll && chosen.includes(edit) ? [] : [edit.id])));
    if (first !== undefined) {
      const { basedOn, at: writtenAt } = first.part;
      const [rows, isAll] = [chosen.map(({ row }) => row), chosen.every(({ part }) => part.isAll)];
      const push = { key: newKey(), rows, basedOn, writtenAt, isAll, since: null, isAnswered: false };
      await ledger.save({ push });
      if (!(await this.#finish(push))) return Math.ceil(rows.length / 2);
    }
    // A further edit has put its document into the lane again.
    const done = due.filter(([id, made]) => lane.get(id) === made && !left.has(id) && !this.#deferred.has(id));
    lane.remove(done.map(([id]) => id));
    return rowsAtOnce;
  }

  async #editsOf(due: Due) {
    const { copy, ledger, lane } = this.#options;
    const documents = await copy.read(due.map(([id]) => id));
    const postponed = new Set(ledger.progress.postponed.flatMap(idsOf));
    const edits: { readonly id: string; readonly part: Part; readonly row: PushedRow }[] = [];
    for (const [id] of due) {
      const [found, obstacle] = [documents.get(id), this.#deferred.get(id)];
      if (obstacle !== undefined && postponed.has(id)) {
        lane.setAside(id, obstacle);
        continue;
      }
      this.#deferred.delete(id);
      if (found?.fault !== undefined) await this.#discard(id, found, found.fault);
      else if (found !== undefined && isEdited(found)) {
        const part = (this.#joined.has(id) ? allEdits : firstEdits)(found, ledger.standing, found.made.last);
        edits.push({ id, part, row: rowOf(id, found, part) });
      }
    }
    return edits;
  }

  /** Takes back the edits of a document that JSON cannot hold, which were made while no replication ran. */
  async #discard(id: string, local: Local, fault: RequestError): Promise<void> {
    const { copy, ledger, refused } = this.#options;
    await refused(newKey(), rowOf(id, local, { fields: local.fields, settles: [] }), fault);
    await ledger.save({ unread: [...ledger.progress.unread, id] });
    await copy.change([id], (_, present) =>
      present.fault ? { fields: present.known?.fields ?? null, known: present.known } : present,
    );
  }

  /** @returns false if the server refused the push, but may take its documents in smaller groups, or with more edits */
  async #finish(push: Push): Promise<boolean> {
    const { copy, ledger, lane, refused } = this.#options;
    const ids = idsOf(push);
    const refusal = push.isAnswered ? undefined : await this.#send(push);
    // Under another key, the edits might count twice.
    const mayHaveCounted = refusal instanceof PostponedError || refusal?.code === 'IDEMPOTENCY_EXPIRED';
    if (refusal !== undefined && !mayHaveCounted && (ids.length > 1 || !push.isAll)) {
      if (ids.length === 1) for (const id of ids) this.#joined.add(id);
      await ledger.save({ push: null });
      return false;
    }
    if (refusal !== undefined && (refusal instanceof PostponedError || isUndecided(refusal))) {
      for (const id of ids) {
        this.#deferred.set(id, refusal);
        lane.setAside(id, refusal);
      }
      const { postponed, push: stamped } = ledger.progress;
      await ledger.save({ push: null, postponed: mayHaveCounted && stamped ? [...postponed, stamped] : postponed });
      return true;
    }
    if (refusal !== undefined)
      for (const [at, row] of push.rows.entries()) await refused(`${push.key} ${at}`, row, refusal);
    // A refused state counts as known, too, until the one of the server replaces it: so each edit is undone once.
    const sent = new Map(push.rows.map((row) => [row.newDocumentState._id, partOf(row)]));
    await copy.change(ids, (id, local) => {
      const part = sent.get(id);
      return part === undefined ? local : withAnswer(local, part, ledger.progress.round);
    });
    for (const id of ids) this.#joined.delete(id);
    await ledger.save({ push: null, unread: [...new Set([...ledger.progress.unread, ...ids])] });
    return true;
  }

  /** @returns why the server has not taken the documents @throws if it is not known whether they count */
  async #send(push: Push): Promise<RequestError | undefined> {
    const { ledger, remote, receiving, taken } = this.#options;
    const { hasKnownOwner, client, written: token } = ledger.progress;
    const isInDoubt = remote.isSignedOut && !hasKnownOwner;
    const store = async (since: string) => {
      await ledger.save({ push: { ...push, since } });
      return since;
    };
    const causality = { basedOn: push.basedOn ?? undefined, writtenAt: Math.floor(push.writtenAt), client };
    const stamping = { since: push.since ?? undefined, store };
    let written: string | undefined;
    try {
      written = await receiving.during(
        remote.push(push.rows, { idempotencyKey: push.key, causality, stamping, token }),
      );
    } catch (error) {
      if (!(error instanceof RequestError) || error instanceof BlockedError) throw error;
      if (isInDoubt && isDenial(error)) throw notSignedIn();
      return error;
    }
    await ledger.save({ push: { ...push, isAnswered: true }, written: written ?? token });
    taken();
    return undefined;
  }
}

const isAlike = (one: Part, other: Part): boolean =>
  one.basedOn === other.basedOn && Math.abs(one.at - other.at) <= atOnce;

const documentState = (_id: string, fields: State): DocumentState => ({ ...fields, _id, _deleted: fields === null });

const rowOf = (id: string, { known }: Local, { fields, settles }: Pick<Part, 'fields' | 'settles'>): PushedRow => ({
  assumedMasterState: known ? documentState(id, known.fields) : null,
  newDocumentState: documentState(id, fields),
  ...(fields !== null && settles.length > 0 && { settles }),
});

function partOf({ newDocumentState, settles = [] }: PushedRow): Pick<Part, 'fields' | 'settles'> {
  const { _id, _deleted, ...fields } = newDocumentState;
  return { fields: _deleted ? null : fields, settles };
}
