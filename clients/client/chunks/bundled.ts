/** The optional chunks of `tideline/client`, which has no `import()` because some builds refuse it. */
import * as diagnostics from './diagnostics-chunk.ts';
import * as files from './files-chunk.ts';
import * as formerWrites from './former-writes-chunk.ts';
import type { FetchChunks } from './optional-chunks.ts';
import * as sites from './sites-chunk.ts';

export const bundledChunks: FetchChunks = {
  diagnostics: async () => diagnostics,
  files: async () => files,
  formerWrites: async () => formerWrites,
  sites: async () => sites,
};
