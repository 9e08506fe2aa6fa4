/** What sessions take from the optional chunks. chunks/optional-chunks.ts loads them. */
import type { WordFinder } from '../../../replica/query/text/word-finder.ts';
import type { uploadFromMemory } from '../files/memory-uploads.ts';
import type { SessionFiles } from '../files/session-files.ts';
import type { LostList } from '../lost/lost-list.ts';
import type { HeldNumbers } from '../mutations/held-numbers.ts';
import type { ChunkLoader } from './chunk-loader.ts';
import type { MigrationCode } from './migrations.ts';
import type { MovesCode } from './second-chunk.ts';

export interface OptionalCode {
  readonly files: { readonly SessionFiles: typeof SessionFiles; readonly uploadFromMemory: typeof uploadFromMemory };
  readonly lost: { readonly LostList: typeof LostList };
  readonly migrations: MigrationCode;
  readonly moves: MovesCode;
  readonly numbers: { readonly HeldNumbers: typeof HeldNumbers };
  readonly search: { readonly wordCode: WordFinder };
}

export type OptionalChunks<Code = OptionalCode> = { readonly [Name in keyof Code]: ChunkLoader<Code[Name]> };
