/** What must hold once all faults have ended. Each problem begins with its kind. */
import * as Y from 'yjs';
import type { App } from './app.ts';
import { marksIn } from './disk.ts';
import { type Row, type Stored, tables } from './site.ts';

export interface Edit {
  readonly mark: string;
  /** Of its row or text. */
  readonly id: string;
  /** A power of four that no other edit of its row has, so a counter tells how often each arrived. 0 in a text. */
  readonly amount: number;
  readonly at: number;
  /** Why it may be lost. */
  excuse?: 'not yet taken' | 'STORAGE_FAILED' | 'killed';
}

const timesIn = (count: number, { amount }: Edit) => Math.floor(count / amount) % 4;
const countsOf = (rows: readonly Pick<Row, '_id' | 'count'>[]) =>
  rows
    .map(({ _id, count }) => `${_id}=${count}`)
    .sort()
    .join();

function textOf({ texts }: Stored, id: string): string {
  const doc = new Y.Doc();
  for (const { text, update } of texts.nodes) if (text === id) Y.applyUpdate(doc, Buffer.from(update, 'base64'));
  return doc.getText().toString();
}

export function* problemsOf(stored: Stored, edits: readonly Edit[], app: App): Generator<string> {
  const { waiting, error, refused } = app.status.get();
  if (waiting > 0 || error) yield `not drained: ${waiting} writes wait, ${error?.message}`;
  const countById = new Map(tables.flatMap((table) => stored[table].nodes).map(({ _id, count }) => [_id, count]));
  for (const { error, rows } of refused) {
    const [, missing = ''] = /document "([^"]+)"/.exec(error.message) ?? [];
    if (countById.has(missing)) yield `out of order: ${rows[0]?._id} is refused for lack of ${missing}`;
    if (!missing && !error.message.endsWith('locked')) yield `refused without cause: ${error.message}`;
  }
  const handedBack = refused.flatMap(({ rows }) => rows) as {
    before?: Row;
    after: Row & { text?: string; typed?: string };
  }[];
  for (const edit of edits) {
    const { id, amount, mark, excuse } = edit;
    const times = amount
      ? timesIn(countById.get(id) ?? 0, edit)
      : marksIn(textOf(stored, id)).filter((one) => one === mark).length;
    const isRefused = handedBack.some(({ before, after }) =>
      amount ? after._id === id && timesIn(after.count - (before?.count ?? 0), edit) > 0 : after.typed?.includes(mark),
    );
    if (times > 1) yield `doubled: ${mark} of ${id}`;
    if (times > 0 && isRefused) yield `arrived and refused: ${mark} of ${id}`;
    if (times === 0 && !isRefused && !excuse) yield `lost: ${mark} of ${id}`;
    // A document keeps its refused edits.
    if (amount || handedBack.some(({ after }) => after.text === id)) continue;
    if (app.text(id).toString() !== textOf(stored, id))
      yield `differs: text ${id} is ${app.text(id)}, not ${textOf(stored, id)}`;
  }
  for (const collection of tables) {
    const shown = countsOf(app[collection].rows());
    const wanted = countsOf(stored[collection].nodes);
    if (shown !== wanted) yield `differs: ${shown}, not ${wanted}`;
  }
}
