/** The records of attachments travel with rows. The engine reads them as the server does, from their collection. */
import type { RowUpdate } from '../../device/engine-types.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';

export class RowAttachments {
  /** By collection and id, for the rows that have any. */
  readonly #idsByRow = new Map<string, readonly string[]>();
  readonly #records = new Map<string, { readonly value: RecordFields; rows: number }>();

  /** @param isAll whether the reader has no records yet @returns the changes of records that follow from these */
  changesBy(changes: readonly RowUpdate[], isAll: boolean): readonly RowUpdate[] {
    const wasThere = new Map<string, boolean>(isAll ? Array.from(this.#records.keys(), (id) => [id, false]) : []);
    for (const [collection, rowId, row] of changes) {
      if (row?.attachments === undefined && this.#idsByRow.size === 0) continue;
      const [key, present] = [`${collection} ${rowId}`, Object.entries(row?.attachments ?? {})];
      for (const id of this.#idsByRow.get(key) ?? []) {
        const record = this.#records.get(id);
        if (record) record.rows -= 1;
        wasThere.set(id, wasThere.get(id) ?? true);
      }
      for (const [id, value] of present) {
        wasThere.set(id, wasThere.get(id) ?? this.#records.has(id));
        this.#records.set(id, { value, rows: (this.#records.get(id)?.rows ?? 0) + 1 });
      }
      if (present.length === 0) this.#idsByRow.delete(key);
      else this.#idsByRow.set(key, Object.keys(row?.attachments ?? {}));
    }
    return [...wasThere].flatMap(([id, isKnown]): RowUpdate[] => {
      const record = this.#records.get(id);
      if (record?.rows) return isKnown ? [] : [[attachmentsCollection, id, { value: record.value }]];
      this.#records.delete(id);
      return [[attachmentsCollection, id, undefined]];
    });
  }
}
