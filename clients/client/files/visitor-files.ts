/** Gives a returning user the files of the mutations that failed while they had no token. */
import { ignore } from '../../../common/ignore.ts';
import type { RecordFields } from '../../../uploads/records/attachments.ts';
import type { GraphQLAnswerError } from '../../connection/request-error.ts';
import { isWhole } from '../../files/file-states.ts';
import { FileStore } from '../../files/file-store.ts';
import type { DeviceStorage } from '../../storage/storage.ts';

/** Each method throws StorageError. */
export class VisitorFiles {
  readonly #ofVisitor: FileStore;
  readonly #ofUser: FileStore;

  /** @param storage the visitor's part */
  constructor(storage: DeviceStorage, ofUser: FileStore) {
    this.#ofVisitor = new FileStore(storage, ignore);
    this.#ofUser = ofUser;
  }

  /** Each copy is marked as a refused upload, so that only a retry sends it. @returns their records, by id */
  async copy(ids: Iterable<string>, errors: readonly GraphQLAnswerError[]): Promise<Record<string, RecordFields>> {
    const records: Record<string, RecordFields> = {};
    for (const id of ids) {
      const entry = await this.#ofVisitor.refresh(id);
      if (!isWhole(entry) || entry.own === undefined) continue;
      const own = { ...entry.own, upload: undefined, uploaded: undefined, isAttached: false, errors };
      await this.#ofUser.change(id, (present) => present ?? { ...entry, chunks: 0, own });
      for (let place = 0; place < entry.chunks; place += 1) {
        const chunk = await this.#ofVisitor.chunk(id, place);
        if (chunk !== undefined) await this.#ofUser.append(id, place, chunk);
      }
      records[id] = own.fields;
    }
    return records;
  }

  async delete(id: string): Promise<void> {
    await this.#ofVisitor.change(id, () => undefined);
  }
}
