/**
 * Refuses counts whose amounts may be wrong. The RxDB adapter moves unsent edits onto newer states, and keeps the
 * amount of a count only if it knows the counter. Otherwise "5 to 4" becomes "15 to 4", which would undo another user's
 * increment. Released adapters know no counter in a mapOf, and today's only those that its schema marks.
 */
import { BadUserInputError } from '../../common/errors.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { fieldBelow } from '../../definitions/values.ts';
import { formatKeypath, type Path, parseKeypath } from '../../replica/values/keypath.ts';
import type { Command, PushedRow } from './requests.ts';

/** TanStack DB sends its states as the user saw them, and without `_deleted`. */
export const isEditOfRxDb = (row: PushedRow, counters: readonly string[] | undefined): boolean =>
  counters !== undefined && row.assumedMasterState?._deleted === false;

/**
 * @param named the keypaths of the push's `counters`, as they are stored
 * @throws {BadUserInputError} a command counts in a mapOf, and the push names neither the counter nor the mapOf
 */
export function checkCountsByKey(
  commands: readonly Command[],
  root: FieldDefinition | undefined,
  named: ReadonlySet<string>,
  argument: string,
): void {
  const operations = commands.flatMap((command) => (command.method === 'update' ? command.value : []));
  for (const { method, path } of operations) {
    if (method !== 'increment' || named.has(path)) continue;
    const mapOf = outermostMapOf(root, parseKeypath(path, argument));
    if (mapOf === undefined || named.has(mapOf)) continue;
    const name = JSON.stringify(mapOf);
    throw new BadUserInputError(
      argument,
      `this app takes the counters in ${name} for plain numbers, so the edit was not saved: update tideline, and mark them with $comment: 'counter' in the RxDB schema; a push of your own must list ${name} in counters`,
    );
  }
}

function outermostMapOf(root: FieldDefinition | undefined, path: Path): string | undefined {
  const beginnings = path.map((_, length) => path.slice(0, length));
  const found = beginnings.find((beginning) => fieldBelow(root, beginning)?.kind === 'mapOf');
  return found && formatKeypath(found);
}
