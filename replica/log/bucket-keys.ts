/** The keys of a namespace in its bucket. */
import type { LogId } from '../crdt/version.ts';
import { copiesFolder } from './bucket.ts';
import type { TableRow } from './chunk-table.ts';
import type { GenerationName } from './snapshots.ts';

export const logsFolder = 'logs/';

const orderDigits = 15;
const objectPattern = /^logs\/([\w.-]+)\/[0-9a-f]{32}\/(?:\d+|table|log-\d+)$/;
const copyPattern = /^manifests\/(\d{15})_([\w.-]+)_([0-9a-f]{32})$/;

export const generationFolder = (log: LogId, generation: GenerationName): string =>
  `${logsFolder}${log}/${generation}/`;

export const chunkKey = (log: LogId, { generation, index }: Pick<TableRow, 'generation' | 'index'>): string =>
  `${generationFolder(log, generation)}${index}`;

export const tableKey = (log: LogId, generation: GenerationName): string => `${generationFolder(log, generation)}table`;

export const runKey = (log: LogId, generation: GenerationName, index: number): string =>
  `${generationFolder(log, generation)}log-${index}`;

export const copyKey = (order: number, log: LogId, generation: GenerationName): string =>
  `${copiesFolder}${String(order).padStart(orderDigits, '0')}_${log}_${generation}`;

/** @returns undefined for a key that no replica writes */
export const logOfKey = (key: string): LogId | undefined => objectPattern.exec(key)?.[1];

/** @returns undefined for a key that no replica writes */
export function parseCopyKey(key: string) {
  const [, order, log, generation] = copyPattern.exec(key) ?? [];
  return log === undefined || generation === undefined ? undefined : { order: Number(order), log, generation };
}
