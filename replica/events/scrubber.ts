/**
 * Takes the values of erased documents out of the records of one sink. It gets the records newest first, so it
 * meets each erasure before the changes that the erasure covers, and leaves a later document of the same id alone.
 */
import { textOfKey } from '../query/indexes/attachment-index.ts';
import { decodeEvent, encodeEvent, type StoredChange } from './event-codec.ts';
import { bytesOf, type EventRecord } from './event-records.ts';
import { decodeVersion, erasedVersion } from './version-codec.ts';

export class Scrubber {
  readonly #erased = new Set<string>();

  /** @returns undefined if the record stays as it is @throws {MalformedBytesError} @throws {UnknownFormatError} */
  scrubbed(record: EventRecord): EventRecord | undefined {
    const rest = record.keys?.length ? this.#version(record.text, record.keys) : this.#event(record.text);
    return rest && { ...record, ...rest, bytes: bytesOf(record) };
  }

  #version(text: string, keys: readonly string[]) {
    const version = decodeVersion(text);
    return this.#isCovered(textOfKey(version), version.isErased) ? erasedVersion(version, keys) : undefined;
  }

  #event(text: string) {
    const event = decodeEvent(text);
    const changes = event.changes
      .toReversed()
      .map(
        (change): StoredChange =>
          this.#isCovered(textOfKey(change), change.content === 'erased')
            ? { ...change, paths: [], content: 'erased' }
            : change,
      )
      .reverse();
    const isSame = changes.every((change, index) => change === event.changes[index]);
    return isSame ? undefined : { text: encodeEvent({ ...event, changes }) };
  }

  #isCovered(document: string, isErased: boolean): boolean {
    if (isErased) this.#erased.add(document);
    return !isErased && this.#erased.has(document);
  }
}
