/** Some programs write `""` for an empty text, and others for a missing value. A wrong guess must blank nothing. */
import { commandLimits } from '../../common/limits/commands.ts';
import { printable } from '../../common/printable.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { shown } from '../client/notation.ts';
import type { DocumentFile, StoredValues } from '../client/reading.ts';
import { outgoingOf, ownIdOf } from './batcher.ts';

/** @throws {Error} a cell `""` would replace a stored value, and `--empty` does not say what it means */
export async function checkEmptyTexts({ emptyTexts, idField }: DocumentFile, stored: StoredValues): Promise<void> {
  if (emptyTexts === undefined || (await stored.isEmpty())) return;
  const waiting = new Map<Path, Map<string, number>>();
  for await (const { item, paths } of emptyTexts) {
    const outgoing = outgoingOf(item, idField, () => '');
    const id = 'json' in outgoing ? ownIdOf(outgoing) : undefined;
    if (id === undefined) continue;
    for (const path of paths) {
      const linesById = waiting.get(path) ?? new Map<string, number>();
      waiting.set(path, linesById.set(id, item.number));
      if (linesById.size < commandLimits.importDocuments) continue;
      await checkColumn(stored, path, linesById);
      waiting.delete(path);
    }
  }
  for (const [path, linesById] of waiting) await checkColumn(stored, path, linesById);
}

async function checkColumn(stored: StoredValues, path: Path, linesById: ReadonlyMap<string, number>): Promise<void> {
  const id = await stored.idWithValueAt(path, [...linesById.keys()]);
  if (id === undefined) return;
  const choices = `keep the stored value of ${shown(id)} (--empty skip) or replace it by an empty text (--empty text)`;
  throw new Error(`line ${linesById.get(id)}: ${printable(formatKeypath(path))}: "" may ${choices}: say which`);
}
