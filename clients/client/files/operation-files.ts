/**
 * Connects a device's files with its queued operations. An operation waits until the server has the files that it
 * references, and only unrelated later operations overtake it.
 */

import { ignore } from '../../../common/ignore.ts';
import { attachmentIdsIn, type RecordFields } from '../../../uploads/records/attachments.ts';
import { probes } from '../../connection/documents.ts';
import { erasureIn } from '../../connection/refused-writes.ts';
import { RequestError } from '../../connection/request-error.ts';
import { HeldFootprints } from '../../device/held-footprints.ts';
import { isOnlyHere, isWhole } from '../../files/file-states.ts';
import type { UserFiles } from '../../files/user-files.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isReplicaBehind } from '../../outbox/transitions.ts';
import { inOrder } from '../../outbox/write-queue.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import { suspectsOf } from '../queue/erasure-suspects.ts';
import { fileIdsOf, type OperationQueue, type OperationWrite, type Uploads } from '../queue/operation-queue.ts';

/** After this many answers that a replica lacks an upload, the file is uploaded to that replica too. */
const mostTimesBehind = 3;

export class OperationFiles implements Uploads {
  readonly #queue: OperationQueue;
  readonly #files: UserFiles;
  /** By key, the operations that name files. */
  readonly #writes = new Map<string, OperationWrite>();
  /** Files that an operation names, until this tab has read their entries: another tab may have added them. */
  readonly #unread = new Set<string>();
  /** By file id, the tokens of the uploads that the outbox's token already includes. */
  readonly #joined = new Map<string, string>();
  readonly #sentAgain = new Set<string>();
  #lostRecords: ReadonlyMap<string, RecordFields> = new Map();
  /** Caches the keys of the operations that wait for an upload, or behind one that does. A change clears it. */
  #aside: ReadonlySet<string> | undefined;

  constructor(queue: OperationQueue, files: UserFiles) {
    this.#queue = queue;
    this.#files = files;
    queue.uploads = this;
    queue.store.subscribe((changes) => this.#writesChanged(changes));
    files.subscribe((id) => files.cache.named.has(id) && this.#fileChanged(id));
  }

  get isPaused(): boolean {
    return this.#files.isPaused;
  }

  /**
   * Returns the records of the files that a request names, as far as the device knows them. It also clears the refusal
   * of such a file's upload, so that the upload starts again.
   */
  async recordsFor(body: object): Promise<Readonly<Record<string, RecordFields>> | undefined> {
    const { store, cache } = this.#files;
    const records = new Map<string, RecordFields>();
    for (const id of attachmentIdsIn(JSON.stringify(body))) {
      this.#sentAgain.delete(id);
      const entry = await store.refresh(id).catch(() => store.entries.get(id));
      if (entry?.own?.errors || entry?.own?.discardedFor)
        await store.changeOwn(id, { errors: undefined, discardedFor: undefined });
      const ofRow = cache.inRows.get(id) ?? this.#lostRecords.get(id);
      const record = ofRow ?? (isWhole(entry) ? entry.own?.fields : undefined);
      if (record) records.set(id, record);
    }
    return records.size === 0 ? undefined : Object.fromEntries(records);
  }

  /**
   * Protects the files of lost rows from the clean-up, since a mutation may restore these rows.
   * @param records the files of all lost rows, by id
   */
  keepLost(records: ReadonlyMap<string, RecordFields>): void {
    const formerIds = [...this.#lostRecords.keys()];
    this.#lostRecords = records;
    for (const id of records.keys()) this.#count(id, 1);
    for (const id of formerIds) this.#count(id, -1);
    this.#files.sweep(formerIds.filter((id) => !records.has(id)));
  }

  /** Counts a file as named by a mutation that is not in the outbox yet. @returns a function that ends this */
  hold(id: string): () => void {
    this.#count(id, 1);
    return () => {
      this.#count(id, -1);
      void this.#files.cache.free(id).catch(ignore);
    };
  }

  /** Whether the server may still lack the file. */
  lacks(id: string): boolean {
    return this.#unread.has(id) || isOnlyHere(this.#files.store.entries.get(id));
  }

  /**
   * Call it when the server has accepted a mutation that names the file. The file is then never uploaded again, because
   * that could bring an erased file back.
   */
  attached(id: string): void {
    if (!this.lacks(id)) void this.#files.store.changeOwn(id, { isAttached: true }).catch(ignore);
  }

  /** Why the server refuses the upload of one of these files. */
  refusalOf(ids: readonly string[]): RequestError | undefined {
    const errors = ids.flatMap((id) => this.#files.store.entries.get(id)?.own?.errors ?? []);
    return errors.length === 0 ? undefined : new RequestError(errors);
  }

  isAside({ key }: OutboxWrite): boolean {
    if (this.#writes.size === 0) return false;
    this.#aside ??= this.#findAside();
    return this.#aside.has(key);
  }

  async join(ids: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { outbox, name, user } = this.#queue;
    const { store } = this.#files;
    for (const id of ids) {
      const own = store.entries.get(id)?.own;
      const token = own?.uploaded?.token;
      if (own === undefined || token === undefined || this.#joined.get(id) === token) continue;
      let timesBehind = 0;
      const failed = (error: unknown) => {
        if (isReplicaBehind(error) && ++timesBehind === mostTimesBehind) throw error;
      };
      const body = { query: probes.stamp, extensions: { causality: { token } } };
      try {
        const options = { user, signal, token: outbox.token, member: 'data', waiting: ignore, failed };
        outbox.accepted({ source: name }, (await outbox.connection.post('', body, options)).token);
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        if (await this.#sendAgain(id, own.fields)) return false;
      }
      this.#joined.set(id, token);
    }
    return true;
  }

  async mend({ files = {} }: OperationWrite, { code, message }: RequestError): Promise<boolean> {
    if (code !== 'ATTACHMENT_NOT_FOUND') return false;
    const [id = ''] = attachmentIdsIn(message);
    const fields = Object.hasOwn(files, id) ? files[id] : undefined;
    return fields !== undefined && (await this.#sendAgain(id, fields));
  }

  /** Uploads each file again only once, so that a refusal with another cause does not repeat for ever. */
  async #sendAgain(id: string, fields: RecordFields): Promise<boolean> {
    if (this.#sentAgain.has(id)) return false;
    this.#sentAgain.add(id);
    return await this.#files.uploadAgain(id, fields).catch(() => false);
  }

  #findAside(): ReadonlySet<string> {
    const waits = (write: OutboxWrite) => write.state === 'queued' && fileIdsOf(write).some((id) => this.lacks(id));
    const aside = new Set<string>();
    const held = new HeldFootprints();
    if (![...this.#writes.values()].some(waits)) return aside;
    for (const write of [...this.#queue.store.writes.values()].filter((one) => !isJudged(one)).sort(inOrder)) {
      const { footprint }: OperationWrite = write;
      // Operations that are marked as sent are held too: a batch also marks those after its first failure.
      if (!waits(write) && held.mayPass(footprint)) continue;
      aside.add(write.key);
      held.add(footprint);
    }
    return aside;
  }

  #writesChanged(changes: WriteChanges): void {
    this.#aside = undefined;
    for (const [key, write] of changes) {
      const former = this.#writes.get(key);
      if (write && fileIdsOf(write).length > 0) this.#writes.set(key, write);
      else this.#writes.delete(key);
      if (former === undefined) for (const id of fileIdsOf(write)) this.#retain(id);
      else if (!this.#writes.has(key)) for (const id of fileIdsOf(former)) this.#release(id, former);
    }
  }

  /** @returns how many operations and lost rows name the file now */
  #count(id: string, step: 1 | -1): number {
    const { named } = this.#files.cache;
    const count = Math.max(0, (named.get(id) ?? 0) + step);
    if (count > 0) named.set(id, count);
    else for (const byId of [named, this.#joined, this.#sentAgain]) byId.delete(id);
    return count;
  }

  #retain(id: string): void {
    const { store } = this.#files;
    this.#count(id, 1);
    this.#unread.add(id);
    const read = () => this.#unread.delete(id) && this.#fileChanged(id);
    void store.refresh(id).then(read, read);
  }

  #release(id: string, write: OutboxWrite): void {
    const { state, errors } = write;
    const { store } = this.#files;
    const count = this.#count(id, -1);
    // The file of an erased document must not be uploaded again either, so it is treated as attached.
    const isTaken = state === 'sent' || state === 'accepted' || erasureIn(errors);
    const discardedFor = state === 'refused' && count === 0 ? suspectsOf(write) : [];
    if (discardedFor.length > 0) void store.changeOwn(id, { discardedFor }).catch(ignore);
    if (isTaken && this.#queue.isReady()) this.attached(id);
    if (!isTaken && this.#queue.isReady()) void this.#files.cache.free(id).catch(ignore);
    this.#files.sweep([id]);
  }

  #fileChanged(id: string): void {
    const queue = this.#queue;
    const refusal = this.refusalOf([id]);
    if (refusal && queue.isReady())
      for (const write of [...this.#writes.values()])
        if (write.state === 'queued' && fileIdsOf(write).includes(id)) queue.refuse(write, refusal);
    this.#aside = undefined;
    queue.outbox.wake();
  }
}
