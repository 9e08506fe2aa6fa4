/**
 * A store has two sets of LMDB tables for a checkpoint, so that a load can fill one while the other stays valid (P33).
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import type { Position } from '../crdt/version.ts';
import { decodeRun, encodeRun } from '../log/run.ts';
import { noteKey, numberKey } from './keys.ts';
import type { Store, TableInPlace, Write } from './store.ts';
import type { Table } from './table.ts';

/** The LMDB tables of one of our tables. */
export interface Place {
  readonly wholeKey: Buffer;
  readonly states: Table;
  readonly statesInPlace: TableInPlace;
  readonly origins: Table;
  readonly removed: Table;
  readonly runs: Table;
  readonly keys: Table;
  /** Records of indexes by number, and at 0 the mark of the head that they are as of. */
  readonly indexes: Table;
}

export const besideSuffix = '-beside';

export const wholeKeyOf = (suffix: string): Buffer => Buffer.from(`kept-prefix${suffix}`);

const placeIn = (store: Store, suffix: string): Place => ({
  wholeKey: wholeKeyOf(suffix),
  states: store.table(`kept-states${suffix}`),
  statesInPlace: store.tableInPlace(`kept-states${suffix}`, noteKey),
  origins: store.table(`kept-origins${suffix}`),
  removed: store.table(`kept-removed${suffix}`),
  runs: store.table(`kept-entries${suffix}`),
  keys: store.table(`kept-keys${suffix}`),
  indexes: store.table(`kept-indexes${suffix}`),
});

/** A new table is written in one place while the whole one stays in the other. */
export const placesIn = (store: Store): readonly [Place, Place] => [placeIn(store, ''), placeIn(store, besideSuffix)];

export const indexesMarkKey = numberKey(0);

export const tablesIn = ({ wholeKey: _, statesInPlace: __, ...tables }: Place): readonly Table[] =>
  Object.values(tables);

/** @throws {StoreUnavailableError} */
export async function clear(tables: readonly Table[]): Promise<void> {
  try {
    for (const table of tables) await table.database.clearAsync();
  } catch (error) {
    throw new StoreUnavailableError('the disk of DATA_DIR is full or failing', { cause: error });
  }
}

/** The next writes that drop the kept entries up to a position; none once all are gone. */
export function droppingEntries({ runs }: Place, upTo: Position): readonly Write[] {
  const keys = [...runs.getKeys({ end: numberKey(upTo + 1), limit: turnLimits.keysPerTurn })];
  if (keys.length > 0) return keys.map((key) => [runs, key, undefined]);
  const [run] = runs.getRange({ limit: 1 });
  const entries = run ? decodeRun(run.value) : [];
  const [first, ...others] = entries.filter(({ last }) => last > upTo);
  return run && first && first !== entries[0] ? [[runs, run.key, encodeRun([first, ...others])]] : [];
}
