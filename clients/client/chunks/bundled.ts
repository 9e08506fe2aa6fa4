/** The optional chunks of `tideline/client`, which has no `import()` because some builds refuse it. */
import * as files from './files-chunk.ts';
import * as lost from './lost-chunk.ts';
import * as migrations from './migrations-chunk.ts';
import * as moves from './moves-chunk.ts';
import * as numbers from './numbers-chunk.ts';
import type { FetchChunks } from './optional-chunks.ts';
import * as search from './search-chunk.ts';
import * as sites from './sites-chunk.ts';

export const bundledChunks: FetchChunks = {
  files: async () => files,
  lost: async () => lost,
  migrations: async () => migrations,
  moves: async () => moves,
  numbers: async () => numbers,
  search: async () => search,
  sites: async () => sites,
};
