/** Checks the options by which the server sets a field: `onCreate`, `onWrite`, and those of `sequence()`. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { reserveLimits } from '../common/limits/unique-values.ts';
import { asDefinition, claimOf, isClaim, type Members } from './check-conditions.ts';
import type { ServerValue, ValueSource } from './definitions.ts';
import { isNames } from './indexes.ts';

/** Undefined if clients write the field. @throws {DefinitionError} */
export function serverValueOf(field: Members, inValue: boolean): ServerValue | undefined {
  const [option, other] = ['sequencePer', 'onCreate', 'onWrite'].filter((name) => field[name] !== undefined);
  if (option === undefined) return undefined;
  const name = option === 'sequencePer' ? 'sequence()' : option;
  const second = other ?? (field.default === undefined ? undefined : 'a default');
  if (second !== undefined) throw new DefinitionError(`${name} gives it its value, so it cannot have ${second}`);
  if (option !== 'sequencePer')
    return { on: option === 'onCreate' ? 'create' : 'write', source: sourceOf(field, name) };
  if (inValue) throw new DefinitionError('a sequence cannot be inside a list or a mapOf');
  const per = [field.sequencePer].flat();
  if (!isNames(per))
    throw new DefinitionError("its per must be the name of a field, such as 'project', or a list of names");
  return { on: 'create', source: { kind: 'sequence', per, reserve: reserveOf(field.sequenceReserve, per) } };
}

function reserveOf(reserve: unknown, per: readonly string[]): number | undefined {
  if (reserve === undefined) return undefined;
  const most = reserveLimits.blockNumbers;
  const count = Number.isInteger(reserve) ? Number(reserve) : 0;
  if (count < 1 || count > most) throw new DefinitionError(`its reserve must be a whole number from 1 to ${most}`);
  if (per.length > 0)
    throw new DefinitionError(
      'it cannot have both per and reserve, as a device cannot hold numbers of every group: remove one of them',
    );
  return count;
}

function sourceOf(field: Members, option: string): ValueSource {
  const given = field[option];
  if (isClaim(given)) return { kind: 'claim', path: asDefinition(() => claimOf(given)).path };
  if (!isRecord(given) || !('$now' in given))
    throw new DefinitionError(`its ${option} must be now, or a claim such as claim('sub')`);
  if (field.kind !== 'dateTime' && field.kind !== 'date')
    throw new DefinitionError(`its ${option} is now, which only a dateTime or a date can hold`);
  return { kind: 'now' };
}
