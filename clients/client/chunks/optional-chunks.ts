/**
 * The code of features that many apps do not use. A client loads such a chunk once its options, its site's manifest or
 * its storage show that the feature is used (V200).
 *
 * Each chunk also exports something of the chunk that loads before it, and these export `openParts`. A bundler groups
 * modules by the chunks that reach them. It would otherwise split the common code by what each feature shares with it,
 * and many small files compress badly.
 */
import { ChunkLoader } from '../session/chunk-loader.ts';
import type * as diagnostics from './diagnostics-chunk.ts';
import type * as files from './files-chunk.ts';
import type * as formerWrites from './former-writes-chunk.ts';
import type * as lost from './lost-chunk.ts';
import type * as moves from './moves-chunk.ts';
import type * as numbers from './numbers-chunk.ts';
import type * as search from './search-chunk.ts';
import type * as sites from './sites-chunk.ts';

export interface OptionalCode {
  readonly diagnostics: typeof diagnostics;
  readonly files: typeof files;
  readonly formerWrites: typeof formerWrites;
  readonly lost: typeof lost;
  readonly moves: typeof moves;
  readonly numbers: typeof numbers;
  readonly search: typeof search;
  readonly sites: typeof sites;
}

export type ChunkName = keyof OptionalCode;

export type FetchChunks = { readonly [Name in ChunkName]: () => Promise<OptionalCode[Name]> };

export type OptionalChunks = { readonly [Name in ChunkName]: ChunkLoader<OptionalCode[Name]> };

export function optionalChunksOf(fetches: FetchChunks): OptionalChunks {
  const loader = <Name extends ChunkName>(name: Name, purpose: string) =>
    new ChunkLoader<OptionalCode[Name]>(fetches[name], purpose);
  return {
    diagnostics: loader('diagnostics', 'inspect'),
    files: loader('files', 'files'),
    formerWrites: loader('formerWrites', 'the unsent writes of an adapter'),
    lost: loader('lost', 'lost rows'),
    moves: loader('moves', 'a change of the address'),
    numbers: loader('numbers', 'reserved numbers'),
    search: loader('search', 'searches'),
    sites: loader('sites', 'lists of addresses and offline passes'),
  };
}
