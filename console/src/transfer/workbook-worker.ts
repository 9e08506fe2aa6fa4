/** Parses a workbook away from the page, which would freeze for seconds. */
import type { Sheet } from '../../../cli/formats/workbook/sheet.ts';
import { sheetsOf } from '../../../cli/formats/workbook/workbook-sheets.ts';
import { contentOf } from './chunks.ts';

export type Answer = { readonly sheets: readonly Sheet[] } | { readonly error: unknown };

const answer = (message: Answer) => postMessage(message);

addEventListener('message', ({ data: file }: MessageEvent<File>) => {
  sheetsOf(contentOf(file, () => {})).then(
    (sheets) => answer({ sheets }),
    (error: unknown) => answer({ error }),
  );
});
