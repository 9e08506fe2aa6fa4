/** The file with the values of a `fileStorage`. LMDB would leave former values in its free pages. */
import { closeSync, constants, fdatasyncSync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';

export type Extent = readonly [start: number, end: number];

export interface Space {
  /** In order. The last extent has no end. */
  readonly free: readonly Extent[];
  /** What the last change has freed. These extents may not be wiped yet. */
  readonly freed: readonly Extent[];
}

export const emptySpace: Space = { free: [[0, Infinity]], freed: [] };

/** Values share no sector, so a write that a power cut tears damages no other value. */
const sectorBytes = 512;
const zeros = Buffer.alloc(128 * sectorBytes);

const rounded = (position: number) => Math.ceil(position / sectorBytes) * sectorBytes;

/** The extents that no value uses, in order and with neighbours joined. */
export function unusedIn({ free, freed }: Space): Extent[] {
  const joined: [number, number][] = [];
  for (const [start, end] of [...free, ...freed].sort(([one], [other]) => one - other)) {
    const last = joined.at(-1);
    if (last?.[1] === start) last[1] = rounded(end);
    else joined.push([start, rounded(end)]);
  }
  return joined;
}

/** Takes the first place that fits out of `free`. */
export function allocate(free: Extent[], bytes: number): Extent {
  const place = free.findIndex(([start, end]) => end - start >= bytes);
  const [start, end] = free[place] ?? damaged();
  const rest = rounded(start + bytes);
  if (rest < end) free[place] = [rest, end];
  else free.splice(place, 1);
  return [start, start + bytes];
}

function damaged(): never {
  throw new Error('the files of its folder do not belong together');
}

export class ValueFile {
  readonly #file: number;

  constructor(path: string) {
    this.#file = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  }

  read([start, end]: Extent): Buffer {
    const bytes = Buffer.allocUnsafe(end - start);
    return readSync(this.#file, bytes, { position: start }) === bytes.length ? bytes : damaged();
  }

  write(start: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;)
      done += writeSync(this.#file, bytes, done, bytes.length - done, start + done);
  }

  flush(): void {
    fdatasyncSync(this.#file);
  }

  /** Writes zeros wherever the extents have other bytes, and cuts off an extent without an end. */
  wipe(extents: readonly Extent[]): void {
    const { size } = fstatSync(this.#file);
    for (const [start, end] of extents) {
      if (end === Infinity && start < size) ftruncateSync(this.#file, start);
      for (let at = start; at < Math.min(end, size) && end !== Infinity; at += zeros.length) {
        const blank = zeros.subarray(0, Math.min(end, size) - at);
        if (!this.read([at, at + blank.length]).equals(blank)) this.write(at, blank);
      }
    }
  }

  close(): void {
    closeSync(this.#file);
  }
}
