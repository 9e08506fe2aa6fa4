/** A file of the browser as the readers of `tideline import` take it. */
import type { Sheet } from '../../../cli/formats/workbook/sheet.ts';
import type { Content } from '../../../cli/import/read-documents.ts';
import { contentOf } from './chunks.ts';
import type { Answer } from './workbook-worker.ts';

/** The dialog reads its file again after each change of an option. */
const parsed = new WeakMap<File, Promise<readonly Sheet[]>>();

/** @param onRead hears how many bytes are read */
export const sourceOf = (file: File, onRead: (bytes: number) => void): Content => ({
  path: file.name,
  read: () => contentOf(file, onRead),
  keep: async () => {},
  async sheetsOf() {
    const parsing = parsed.get(file) ?? parseInWorker(file);
    parsed.set(file, parsing);
    const sheets = await parsing;
    onRead(file.size);
    return sheets;
  },
});

function parseInWorker(file: File): Promise<readonly Sheet[]> {
  const worker = new Worker(new URL('./workbook-worker.ts', import.meta.url), { type: 'module' });
  return new Promise<readonly Sheet[]>((resolve, reject) => {
    worker.onmessage = ({ data }: MessageEvent<Answer>) =>
      'sheets' in data ? resolve(data.sheets) : reject(data.error);
    worker.onerror = () =>
      reject(new Error('the browser could not read the workbook: reload the page, or save the sheet as CSV'));
    worker.postMessage(file);
  }).finally(() => worker.terminate());
}
