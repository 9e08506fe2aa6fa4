/** What must hold once all faults have ended. Each problem begins with its kind. */
import * as Y from 'yjs';
import type { App } from './app.ts';
import { marksIn } from './disk.ts';
import { type Row, type Site, tables } from './site.ts';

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
const countsOf = (rows: readonly Row[]) =>
  rows
    .map(({ _id, count }) => `${_id}=${count}`)
    .sort()
    .join();

function textOf(site: Site, id: string): string {
  const doc = new Y.Doc();
  for (const { value } of site.documents.values())
    if (value.text === id) Y.applyUpdate(doc, Buffer.from(value.update ?? '', 'base64'));
  return doc.getText().toString();
}

export function* problemsOf(site: Site, user: string, edits: readonly Edit[], app: App): Generator<string> {
  const { waiting, error, refused } = app.status.get();
  if (waiting > 0 || error) yield `not drained: ${waiting} writes wait, ${error?.message}`;
  for (const { error, rows } of refused)
    if (site.documents.has(error.message))
      yield `out of order: ${rows[0]?._id} is refused for lack of ${error.message}`;
  const handedBack = refused.flatMap(({ rows }) => rows) as { before?: Row; after: Row & { typed?: string } }[];
  for (const edit of edits) {
    const { id, amount, mark, excuse } = edit;
    const times = amount
      ? timesIn(site.documents.get(id)?.value.count ?? 0, edit)
      : marksIn(textOf(site, id)).filter((one) => one === mark).length;
    const isRefused = handedBack.some(({ before, after }) =>
      amount ? after._id === id && timesIn(after.count - (before?.count ?? 0), edit) > 0 : after.typed?.includes(mark),
    );
    if (times > 1) yield `doubled: ${mark} of ${id}`;
    if (times > 0 && isRefused) yield `arrived and refused: ${mark} of ${id}`;
    if (times === 0 && !isRefused && !excuse) yield `lost: ${mark} of ${id}`;
    // Y3. A document keeps its refused edits.
    if (amount || handedBack.some(({ after }) => after.text === id)) continue;
    if (app.text(id).toString() !== textOf(site, id))
      yield `differs: text ${id} is ${app.text(id)}, not ${textOf(site, id)}`;
  }
  for (const collection of tables) {
    const [shown, stored] = [app[collection].rows(), site.find(user, { collection }).map(({ value }) => value)].map(
      countsOf,
    );
    if (shown !== stored) yield `differs: ${shown}, not ${stored}`;
  }
}
