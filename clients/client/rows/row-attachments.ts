/**
 * The sync delivers the record of an attachment within each row that names it. The engine reads such records from a
 * collection of their own, as the server does. This class derives that collection by counting references.
 */

import { each, type Steps } from '../../../replica/environment/turns.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import type { RecordFields } from '../../../uploads/records/attachments.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { rowsPerStep } from '../../device/pace.ts';

export class RowAttachments {
  /** The ids of each row's attachments, by collection and row id. A row without attachments has no entry. */
  readonly #idsByRow = new Map<string, readonly string[]>();
  readonly #records = new Map<string, { readonly value: RecordFields; rows: number }>();

  *all(): Generator<RowUpdate> {
    for (const [id, { value }] of this.#records) yield [attachmentsCollection, id, { value }];
  }

  /** @returns the changes of records that follow from these changes of rows */
  *changesBy(changes: readonly RowUpdate[]): Steps<readonly RowUpdate[]> {
    const wasThere = new Map<string, boolean>();
    yield* each(changes, (change) => this.#count(change, wasThere), rowsPerStep);
    const updates: RowUpdate[] = [];
    const settle = ([id, isKnown]: [string, boolean]) => {
      const record = this.#records.get(id);
      if (!record?.rows) {
        this.#records.delete(id);
        updates.push([attachmentsCollection, id, undefined]);
      } else if (!isKnown) updates.push([attachmentsCollection, id, { value: record.value }]);
    };
    yield* each(wasThere, settle, rowsPerStep);
    return updates;
  }

  /** @param wasThere gets the id of each record that the row had or has, and whether that record existed before */
  #count([collection, rowId, row]: RowUpdate, wasThere: Map<string, boolean>): void {
    if (row?.attachments === undefined && this.#idsByRow.size === 0) return;
    const key = `${collection} ${rowId}`;
    const present = Object.entries(row?.attachments ?? {});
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
}
