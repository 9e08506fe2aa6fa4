/**
 * Turns the app's edits of a document into pushes, when the outbox is ready to send that document.
 *
 * Each edit is applied once: a push is stored with its idempotency key before it is sent, and is repeated unchanged
 * until there is an answer. Only then do the pushed states become the base from which later edits are computed.
 *
 * Edits are undone only if the server refuses them for good, in a request of their own user. The app then gets them
 * (W5).
 */
import { newKey } from '../connection/random.ts';
import { type RequestError, raise } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import { type OutboxWrite, pushRequest } from '../outbox/outbox-write.ts';
import { mayHaveCounted, type Verdict } from '../outbox/transitions.ts';
import type { Turn } from '../outbox/write-source.ts';
import { allEdits, areAtOnce, atOnce, firstEdits, isEdited, type Local, type Part, withAnswer } from './edits.ts';
import type { Ledger } from './ledger.ts';
import type { LocalCopy } from './local-copy.ts';
import type { State } from './merge.ts';
import type { Placeholders } from './placeholders.ts';
import { idsOf, type Push } from './progress.ts';
import type { Receiving } from './receiving.ts';
import { type DocumentState, lacksUser, type PushedRow } from './remote.ts';

export interface SendingOptions {
  readonly copy: LocalCopy;
  readonly ledger: Ledger;
  readonly receiving: Receiving;
  readonly placeholders: Placeholders;
  /** Keypaths, such as `stats.visits`. */
  readonly counters: readonly string[];
  user(): User | undefined;
  /** The edits of a document were refused, and are undone once this has resolved. */
  refused(id: string, row: PushedRow, error: RequestError): Promise<void>;
}

const rowsAtOnce = 100;

export class Sending {
  readonly #options: SendingOptions;
  /** Undefined until the edits of former sessions are found. */
  #scannedUpTo: { readonly place: unknown } | undefined;
  /** Documents whose first edits were refused. The later ones may mend that, so all are sent as one. */
  readonly #joined = new Set<string>();
  /** How many documents the next push may have. */
  #size = rowsAtOnce;

  constructor(options: SendingOptions) {
    this.#options = options;
  }

  /** Gives the edits of former sessions their places in the outbox. */
  async findEdits(): Promise<void> {
    if (this.#scannedUpTo !== undefined) return;
    const { ledger, placeholders } = this.#options;
    const place = await placeholders.scan(ledger.progress.sentUpTo);
    // It is not certain yet what the server has of these, and so whether they differ from that.
    for (const push of this.#pushes)
      placeholders.add(idsOf(push).map((id) => [id, { first: push.writtenAt, last: push.writtenAt }]));
    this.#scannedUpTo = { place };
  }

  /** Call it when no edit waits, so that the next session need not look at all documents. */
  async noteAllSent(): Promise<void> {
    const { ledger } = this.#options;
    const [{ sentUpTo, hasKnownOwner }, place] = [ledger.progress, this.#scannedUpTo?.place ?? null];
    if (JSON.stringify(sentUpTo) !== JSON.stringify(place) || !hasKnownOwner)
      await ledger.save({ sentUpTo: place, hasKnownOwner: true });
  }

  /** @see WriteSource.send */
  async send(turn: Turn): Promise<Verdict | undefined> {
    const { ledger, placeholders } = this.#options;
    const [id = ''] = turn.write.ids;
    const push = this.#pushes.find((one) => idsOf(one).includes(id)) ?? (await this.#newPush(turn.due(this.#size)));
    if (push === undefined) return undefined;
    await ledger.save({ push, postponed: this.#pushes.filter(({ key }) => key !== push.key) });
    const verdict = push.isAnswered ? ({ kind: 'accepted', token: undefined } as const) : await this.#post(push, turn);
    if (verdict === undefined) return undefined;
    const ids = idsOf(push);
    // The server may take the documents in smaller groups, or with more edits.
    const isRetried = !mayHaveCounted(verdict) && (ids.length > 1 || !push.isAll);
    this.#size = isRetried ? Math.ceil(ids.length / 2) : rowsAtOnce;
    if (!mayHaveCounted(verdict) && (isRetried || verdict.kind === 'deferred')) {
      if (ids.length === 1) this.#joined.add(id);
      await ledger.save({ push: null });
    } else if (verdict.kind === 'deferred') placeholders.defer(ids, verdict);
    else await this.#finish(push, verdict.kind === 'refused' ? verdict.error : undefined);
    return isRetried ? undefined : verdict;
  }

  get #pushes(): readonly Push[] {
    const { push, postponed } = this.#options.ledger.progress;
    return push === null ? postponed : [...postponed, push];
  }

  /** The oldest edits of the first document, and those of others that were made at once and on the same basis. */
  async #newPush(waiting: readonly OutboxWrite[]): Promise<Push | undefined> {
    const { copy, ledger, placeholders } = this.#options;
    const [time = 0, pushed] = [waiting[0]?.made.last, new Set(this.#pushes.flatMap(idsOf))];
    const due = waiting.filter(({ made, ids: [id = ''] }) => made.last - time <= atOnce && !pushed.has(id));
    const documents = await copy.read(due.flatMap(({ ids }) => ids));
    const edits: { readonly part: Part; readonly row: PushedRow }[] = [];
    const done: OutboxWrite[] = [];
    for (const placeholder of due) {
      const [id = ''] = placeholder.ids;
      const found = documents.get(id);
      if (found?.fault !== undefined) await this.#discard(id, found, found.fault);
      if (found === undefined || found.fault !== undefined || !isEdited(found)) done.push(placeholder);
      else {
        const part = (this.#joined.has(id) ? allEdits : firstEdits)(found, ledger.standing, found.made.last);
        edits.push({ part, row: rowOf(id, found, part) });
      }
    }
    placeholders.remove(done);
    const [first] = edits;
    if (first === undefined || done.length > 0) return undefined;
    const chosen = edits.filter(({ part }) => isAlike(part, first.part));
    const { basedOn, at: writtenAt, moment } = first.part;
    const [rows, isAll] = [chosen.map(({ row }) => row), chosen.every(({ part }) => part.isAll)];
    return { key: newKey(), rows, basedOn, writtenAt, moment, isAll, since: null, isAnswered: false };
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

  async #finish(push: Push, refusal: RequestError | undefined): Promise<void> {
    const { copy, ledger, refused } = this.#options;
    const ids = idsOf(push);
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
  }

  async #post(push: Push, { write, post }: Turn): Promise<Verdict | undefined> {
    const { ledger, receiving, counters, user } = this.#options;
    const { hasKnownOwner, client, written: token } = ledger.progress;
    const causality = {
      basedOn: push.basedOn ?? undefined,
      writtenAt: Math.floor(push.writtenAt),
      moment: push.moment,
      client,
    };
    const verdict = await receiving.during(
      post({
        ...{
          key: push.key,
          user: user() ?? null,
          isOwnerUnknown: !hasKnownOwner,
          since: push.since ?? undefined,
          token,
        },
        request: pushRequest(write.collection, { rows: push.rows, counters }, causality),
        waiting: (error) => lacksUser(error) && raise(error),
        storeStamp: (since) => ledger.save({ push: { ...push, since } }),
      }),
    );
    if (verdict?.kind === 'accepted')
      await ledger.save({ push: { ...push, isAnswered: true }, written: verdict.token ?? token });
    return verdict;
  }
}

const isAlike = (one: Part, other: Part): boolean => one.basedOn === other.basedOn && areAtOnce(one, other);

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
