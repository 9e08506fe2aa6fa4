/**
 * The code of features that many apps do not use. A client loads such a chunk once its options, its site's manifest or
 * its storage show that the feature is used.
 */
import type { Addresses } from '../addresses/addresses.ts';
import type { openPasses } from '../passes/passes.ts';
import { ChunkLoader } from '../session/chunk-loader.ts';
import type { OptionalChunks, OptionalCode } from '../session/optional-code.ts';

export interface AllCode extends OptionalCode {
  readonly sites: { readonly Addresses: typeof Addresses; readonly openPasses: typeof openPasses };
}

export type ChunkName = keyof AllCode;

export type FetchChunks = { readonly [Name in ChunkName]: () => Promise<AllCode[Name]> };

export type AllChunks = OptionalChunks<AllCode>;

export function optionalChunksOf(fetches: FetchChunks): AllChunks {
  const loader = <Name extends ChunkName>(name: Name, purpose: string) =>
    new ChunkLoader<AllCode[Name]>(fetches[name], purpose);
  return {
    files: loader('files', 'files'),
    lost: loader('lost', 'lost rows'),
    migrations: loader('migrations', 'the unsent writes of an earlier release'),
    moves: loader('moves', 'a change of the address'),
    numbers: loader('numbers', 'reserved numbers'),
    search: loader('search', 'searches'),
    sites: loader('sites', 'lists of addresses and offline passes'),
  };
}
