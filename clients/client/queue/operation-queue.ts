/**
 * Sends one user's stored mutations through the connection's outbox. Each is one transaction, they reach the server in
 * their order, and a backlog shares requests (V5). Only a mutation that waits for an upload can be overtaken.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import { utf8Length } from '../../../common/utf8.ts';
import { BatchSize } from '../../connection/batch-size.ts';
import { newKey } from '../../connection/random.ts';
import { type RequestError, raise } from '../../connection/request-error.ts';
import type { Status } from '../../connection/status.ts';
import type { User } from '../../connection/users.ts';
import type { Footprint, QueuedOperation, Trial } from '../../device/engine-types.ts';
import type { Outbox } from '../../outbox/outbox.ts';
import {
  type Causality,
  haveSameHeaders,
  idempotencyKeyOf,
  type OutboxWrite,
  operationRequest,
  type WriteRequest,
} from '../../outbox/outbox-write.ts';
import { bodyOf } from '../../outbox/request-body.ts';
import { claimed, judged, type Verdict } from '../../outbox/transitions.ts';
import { outdatedClaims } from '../../outbox/write-claims.ts';
import type { Turn, WriteSource } from '../../outbox/write-source.ts';
import type { LastAnswer, WriteChanges, WriteStore } from '../../outbox/write-store.ts';
import { documentOf, type RequestBody } from '../api/requests.ts';
import { rootFieldsOf } from '../api/syntax.ts';
import { whenOverdue } from '../link/overdue.ts';
import { Creations } from './creations.ts';

export interface OperationBody extends RequestBody {
  readonly extensions: RequestBody['extensions'] & {
    readonly device: Pick<QueuedOperation, 'seed' | 'matched' | 'rows' | 'numbers'> &
      Pick<Trial, 'effects' | 'replaced'>;
  };
}

export type Operation = Pick<WriteRequest<OperationBody>, 'body' | 'headers'>;

/** The cast is safe, because `OperationQueue.writeOf` makes all writes in the device's store. */
export const operationIn = ({ request }: OutboxWrite) => request?.body as OperationBody;

/** These members decide which operations may overtake one that waits for an upload or a linked site. */
export interface FileUse extends Pick<QueuedOperation, 'files'> {
  readonly footprint?: Footprint | undefined;
  /** Set if the operation has no footprint because it has changed nothing on the device. */
  readonly hasNoEffect?: true;
}

export type OperationWrite = OutboxWrite & FileUse;

export const fileIdsOf = (write: OperationWrite | undefined): readonly string[] => Object.keys(write?.files ?? {});

export interface Uploads {
  readonly isPaused?: boolean;
  /** Whether the operation waits for an upload, and lets later ones pass. */
  isAside(write: OutboxWrite): boolean;
  /** Advances the outbox's token past the uploads of these files. @returns false if one has to be repeated */
  join(ids: readonly string[], signal: AbortSignal): Promise<boolean>;
  /** @returns whether a file for which the server has refused the operation is uploaded again */
  mend(write: OperationWrite, refusal: RequestError): Promise<boolean>;
}

/** A batch without an answer after this time is given up, because the network has slowed down or failed. */
const longestBatchMilliseconds = 5 * lineLimits.batchMilliseconds;

/** The length of the batch after a failure. Otherwise each of many refusals would send the whole outbox again. */
const shortBatch = 8;

type BatchAnswer = { readonly extensions?: { readonly causality?: { readonly token: string } } };

export interface OperationQueueOptions {
  readonly outbox: Outbox;
  readonly store: WriteStore;
  readonly user: User;
  readonly status: Status;
  readonly customMutations: ReadonlySet<string>;
  isLeader(): boolean;
  shownVersion(): string;
  /** Is called after the listener has got a response. */
  answered(): void;
}

/** Hears from the server before the stored record changes. That record has the server's result only after a skip. */
export interface ResponseListener {
  answered(key: string, response: unknown): void;
  committed(key: string): void;
}

export const queueNameOf = (user: User): string => `operations of ${user}`;

export class OperationQueue implements WriteSource {
  readonly name: string;
  readonly user: User;
  readonly outbox: Outbox;
  readonly store: WriteStore;
  readonly isReady: () => boolean;
  readonly after: () => string;
  listener: ResponseListener | undefined;
  /** The token of the last commit. It is stored when an operation leaves the outbox. */
  lastAnswer: LastAnswer | undefined;
  uploads: Uploads | undefined;
  /** The operations that wait for a linked site. */
  postponed: Pick<Uploads, 'isAside'> | undefined;
  readonly creations: Creations;
  readonly customMutations: ReadonlySet<string>;
  readonly #answered: () => void;
  readonly #status: Status;
  /** The stored operations whose commit is known. A second report of one must not set the outbox's token back. */
  readonly #arrived = new Set<string>();
  /** The operation that ended the last batch. Only a request of its own gets it a verdict. */
  #failedKey: string | undefined;
  #turnKey = '';
  #batchLength: number = syncLimits.batchedOperations;
  readonly #batchSize = new BatchSize();

  constructor({
    outbox,
    store,
    user,
    status,
    customMutations,
    isLeader,
    shownVersion,
    answered,
  }: OperationQueueOptions) {
    this.name = queueNameOf(user);
    this.outbox = outbox;
    this.store = store;
    this.isReady = isLeader;
    this.after = shownVersion;
    this.#answered = answered;
    this.customMutations = customMutations;
    this.user = user;
    this.#status = status.part();
    this.creations = new Creations(store);
    store.subscribe((changes) => {
      for (const [key, write] of changes) if (write === undefined) this.#arrived.delete(key);
      this.#noticeCreations(changes);
    });
  }

  /** Dependents are refused at once, because the app may dismiss the refused creation and then close. */
  #noticeCreations(changes: WriteChanges): void {
    if (this.creations.notice(changes) && this.isReady()) this.#refuseDependents();
  }

  /** Refuses the operations that need a document whose creation was refused. @returns whether there were any */
  #refuseDependents(): boolean {
    const dependents = this.creations.takeDependents();
    this.store.put(dependents.flatMap(([write, error]) => judged(write, { kind: 'refused', error }) ?? []));
    return dependents.length > 0;
  }

  /** Ends an operation that never got into the store. Stored ones may need a document that it was to create. */
  endUnstored(write: OutboxWrite, hasFailed: boolean): void {
    this.#noticeCreations(new Map([[write.key, hasFailed ? { ...write, state: 'refused' } : undefined]]));
  }

  /** @param order see `Outbox.now` */
  writeOf({ body, headers = {} }: Operation, causality: Causality, order: number, use: FileUse): OperationWrite {
    return {
      key: newKey(),
      source: this.name,
      user: this.user,
      made: { first: order, last: order },
      // Only a mutation of an earlier release lacks the member.
      claims: {},
      // The outbox keeps the order of writes to one document, so all operations name the same made-up document.
      ...{ collection: 'GraphQL', ids: [''], seen: [], needsSource: true, state: 'queued' },
      request: { ...operationRequest(body, causality), ...(Object.keys(headers).length > 0 && { headers }) },
      ...use,
    };
  }

  isAside(write: OutboxWrite): boolean {
    return Boolean(this.uploads?.isAside(write) || this.postponed?.isAside(write));
  }

  /** A custom resolver may wait for another service, which a repetition would call again. */
  isPrompt(write: OutboxWrite): boolean {
    const { query, operationName } = operationIn(write);
    return !rootFieldsOf(documentOf(query), operationName).some((name) => this.customMutations.has(name));
  }

  waiting(user: User | null, error: RequestError | undefined): void {
    if (user !== this.user) return;
    this.#status.set({ error });
    if (error !== undefined) this.#storeError(error);
  }

  /** Stores the error with the operation that is being sent, so that other tabs and later pages show it. */
  #storeError({ errors }: RequestError): void {
    const write = this.store.writes.get(this.#turnKey);
    if (write === undefined || write.lastErrors?.[0]?.message === errors[0]?.message) return;
    void this.store.update([write.key], (writes) => byKey(writes.map((one) => ({ ...one, lastErrors: errors }))));
  }

  keepAnswer(key: string, answer: unknown): void {
    this.listener?.answered(key, answer);
    this.#answered();
  }

  /** Notes a commit. Later operations carry its token, so whichever replica gets them waits for this one. */
  arrived(write: OutboxWrite, token: string | undefined, answer?: unknown): void {
    if (answer !== undefined) this.keepAnswer(write.key, answer);
    this.listener?.committed(write.key);
    if (write.state === 'accepted' || this.#arrived.has(write.key) || !this.store.writes.has(write.key)) return;
    this.#arrived.add(write.key);
    this.lastAnswer = this.outbox.accepted(write, token);
  }

  refuse(write: OutboxWrite, error: RequestError): void {
    this.store.put([judged(write, { kind: 'refused', error }) ?? write]);
  }

  async send(turn: Turn): Promise<Verdict | undefined> {
    const stop = whenOverdue(this.outbox.connection, (error) => this.waiting(this.user, error));
    return await this.#send(turn).finally(stop);
  }

  async #send(turn: Turn): Promise<Verdict | undefined> {
    const { write, signal } = turn;
    this.#turnKey = write.key;
    // The tab that saw a creation refused may have closed before it refused the dependents.
    if (this.#refuseDependents()) return undefined;
    if (write.key !== this.#failedKey) {
      // The batch is chosen only once the server answers, because more operations gather until then.
      const waiting = (error: RequestError) => this.waiting(this.user, error);
      const since = await this.outbox.clock.read({ user: this.user, signal, waiting });
      const batch = this.#batchOf(turn);
      if (batch.length > 1) {
        if (await this.#hasUploads(batch, signal)) await this.#sendTogether(batch, since, signal);
        return undefined;
      }
    }
    if (!(await this.#hasUploads([write], signal))) return undefined;
    const sentAt = performance.now();
    const verdict = await turn.post();
    if (verdict !== undefined) this.#batchSize.answered(bytesOf([write]), sentAt, performance.now());
    if (verdict?.kind === 'accepted') this.arrived(write, verdict.token, verdict.answer);
    if (verdict?.kind !== 'refused' || !(await this.uploads?.mend(write, verdict.error))) return verdict;
    // The refusal has blocked the idempotency key. The next attempt notices that, and takes a new key (W36).
    await this.store.update([write.key], (writes) => byKey(writes.map((one) => ({ ...one, state: 'queued' }))));
    return undefined;
  }

  /** The request of an operation, with its idempotency key. */
  bodyOf(write: OutboxWrite): object {
    const { outbox } = this;
    const { client } = this.store;
    const keyed = { idempotencyKey: idempotencyKeyOf(write), idempotencySince: write.since };
    if (write.request === undefined) return {};
    const seen = outbox.seen(write, client);
    const writer = { client, seen, order: write.made.last, after: this.after(), ...outbox.whileConnected(write) };
    const claims = outdatedClaims(outbox.connection, write.claims);
    return bodyOf(write.request, outbox.clock, { ...writer, claims }, keyed);
  }

  #hasUploads(writes: readonly OutboxWrite[], signal: AbortSignal): Promise<boolean> | true {
    const ids = writes.flatMap(fileIdsOf);
    return ids.length === 0 || this.uploads === undefined || this.uploads.join(ids, signal);
  }

  #batchOf(turn: Turn): readonly OutboxWrite[] {
    let room = this.#batchSize.bytesAt(performance.now());
    const due = turn.due(this.#batchLength);
    return leading(due, (write) => {
      room -= bytesOf([write]);
      return room >= 0 && haveSameHeaders(due[0], write) && !this.outbox.isHeld(write) ? write : undefined;
    });
  }

  /** Makes one attempt. The server stops at the first operation that fails. */
  async #sendTogether(batch: readonly OutboxWrite[], since: string | undefined, signal: AbortSignal): Promise<void> {
    const { outbox, store } = this;
    const claim = (write: OutboxWrite) => claimed(write, outbox.tab, Date.now(), { ...write, since });
    const claims = await store.update(keysOf(batch), (writes) => byKey(leading(writes, claim)));
    const sent = [...claims.values()].filter((write) => write !== undefined);
    const answers = sent.length === 0 ? [] : await this.#post(sent, signal);
    const taken = leading(sent, (write, place) => {
      const token = answers[place]?.extensions?.causality?.token;
      if (token !== undefined) this.arrived(write, token, answers[place]);
      return token === undefined ? undefined : write;
    });
    this.#failedKey = batch[taken.length]?.key;
    if (this.#failedKey === undefined)
      this.#batchLength = Math.min(shortBatch * this.#batchLength, syncLimits.batchedOperations);
    else if (batch.length > shortBatch) this.#batchLength = shortBatch;
    // The last answer's token includes the whole batch, so a sync has few tokens to check for lost writes (V39).
    const token = answers[taken.length - 1]?.extensions?.causality?.token;
    const answersByKey = new Map(sent.map(({ key }, place) => [key, answers[place]]));
    const accept = (write: OutboxWrite) =>
      judged(write, { kind: 'accepted', token, answer: answersByKey.get(write.key) });
    await store.update(keysOf(taken), (writes) => byKey(leading(writes, accept)), { answer: this.lastAnswer });
  }

  async #post(writes: readonly OutboxWrite[], signal: AbortSignal): Promise<readonly BatchAnswer[]> {
    const { connection, token, clock } = this.outbox;
    const bodies = () => writes.map((write) => this.bodyOf(write));
    const isPrompt = writes.every((write) => this.isPrompt(write));
    const sentAt = performance.now();
    try {
      const options = {
        user: this.user,
        signal,
        token,
        member: '0',
        headers: writes[0]?.request?.headers,
        failed: raise,
        isPrompt,
        mostMilliseconds: isPrompt ? longestBatchMilliseconds : undefined,
      };
      const { data } = await connection.post<readonly BatchAnswer[]>('', bodies, options);
      this.#batchSize.answered(bytesOf(writes), sentAt, performance.now());
      return data;
    } catch {
      // The sync may have confirmed the batch before its answer came.
      if (!signal.aborted) this.#batchSize.failed(bytesOf(writes));
      clock.doubt();
      return [];
    }
  }
}

const bytesOf = (writes: readonly OutboxWrite[]) => utf8Length(JSON.stringify(writes.map(({ request }) => request)));

const keysOf = (writes: readonly OutboxWrite[]) => writes.map(({ key }) => key);

const byKey = (writes: readonly OutboxWrite[]) => new Map(writes.map((write) => [write.key, write]));

/** Converts writes, up to the first for which that gives nothing. */
function leading(
  writes: readonly OutboxWrite[],
  convert: (write: OutboxWrite, place: number) => OutboxWrite | undefined,
): readonly OutboxWrite[] {
  const converted: OutboxWrite[] = [];
  for (const write of writes) {
    const next = convert(write, converted.length);
    if (next === undefined) break;
    converted.push(next);
  }
  return converted;
}
