/** The file in the data folder that carries the time without Redis or the hub across a restart. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { privateFile } from '../common/files/private.ts';
import { renameWithRetries } from '../common/files/rename.ts';
import { isRecord } from '../common/is-record.ts';

/** The milliseconds that a server has been without each source of writes. */
export interface CutOffCounts {
  redis: number;
  hub: number;
}

/** It has durations and not the times of the last contacts, so a clock that is set back cannot shorten them. */
export interface SavedCounts extends Readonly<CutOffCounts> {
  /** Milliseconds since 1970. */
  readonly savedAt: number;
}

export type CutOffFileContent =
  | { readonly kind: 'missing' }
  | { readonly kind: 'unreadable'; readonly cause: unknown }
  | { readonly kind: 'saved'; readonly counts: SavedCounts };

export class CutOffFile {
  readonly path: string;

  constructor(dataFolder: string) {
    this.path = join(dataFolder, 'cut-off.json');
  }

  async read(): Promise<CutOffFileContent> {
    try {
      const counts: unknown = JSON.parse(await readFile(this.path, 'utf8'));
      return areCounts(counts) ? { kind: 'saved', counts } : { kind: 'unreadable', cause: 'it lacks a number' };
    } catch (cause) {
      return Object(cause).code === 'ENOENT' ? { kind: 'missing' } : { kind: 'unreadable', cause };
    }
  }

  /** A crash leaves the former content, from which the next start counts more time and never less. */
  async write(counts: SavedCounts): Promise<void> {
    const draft = `${this.path}.new`;
    await writeFile(draft, JSON.stringify(counts), { ...privateFile, flush: true });
    await renameWithRetries(draft, this.path);
  }
}

const areCounts = (value: unknown): value is SavedCounts =>
  isRecord(value) && [value.redis, value.hub, value.savedAt].every(Number.isFinite);
