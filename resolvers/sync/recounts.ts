/**
 * After a restore, lists the rows of a scope whose counters were incremented since. Such a row may equal the device's
 * although an increment was lost, and a device checks only the rows that differ.
 */
import { isRecounted } from '../../replica/crdt/lost-edits.ts';
import type { Time } from '../../replica/crdt/version.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { ScopeChange } from './rows.ts';

export class Recounts {
  readonly #time: Time;
  readonly #ids: string[] = [];

  /** @param time the newest of the lost history */
  constructor(time: Time) {
    this.#time = time;
  }

  /** Call it for each document that is compared or sent, as its reader sees it. */
  check({ id, state }: StoredDocument): void {
    if (isRecounted(state.root, this.#time)) this.#ids.push(id);
  }

  take(): Pick<ScopeChange, 'recounted'> {
    return this.#ids.length === 0 ? {} : { recounted: this.#ids.splice(0) };
  }
}
