/** The optional chunks of `tideline/client/early`. A bundler makes a file of each. */
import type { FetchChunks } from './optional-chunks.ts';

export const downloadedChunks: FetchChunks = {
  files: () => import('./files-chunk.ts'),
  lost: () => import('./lost-chunk.ts'),
  migrations: () => import('./migrations-chunk.ts'),
  moves: () => import('./moves-chunk.ts'),
  numbers: () => import('./numbers-chunk.ts'),
  search: () => import('./search-chunk.ts'),
  sites: () => import('./sites-chunk.ts'),
};
