/** Why the device does not keep a query. Each message names the limit and its remedy. */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { finalErrors, type GraphQLAnswerError, temporaryErrors } from '../../connection/request-error.ts';
import type { Limit } from './budget.ts';
import type { Budget } from './options.ts';

export type Errors = readonly GraphQLAnswerError[];

const declare = 'name the rows in `sync`';

const tooLarge = (problem: string) => finalErrors('PAYLOAD_TOO_LARGE', `autoSync: ${problem}`);

const limitText = (limit: Limit, { queries, bytes }: Budget): string =>
  ({
    queries: `${queries} queries: raise autoSync.queries`,
    bytes: `${bytes} bytes: raise autoSync.bytes`,
    members: `${autoSyncLimits.members} ids, parents and ranges: read fewer and larger lists`,
    windows: `${autoSyncLimits.windows} pages: leave \`first\` out for short lists`,
    windowRows: `${autoSyncLimits.windowRows} rows in pages: use a smaller \`first\``,
    scopes: 'different filters and orders: vary only an id or a range',
  })[limit];

/** The query exceeds a limit even on an empty device. */
export const exceedsAlone = (limit: Limit, budget: Budget): Errors =>
  tooLarge(
    `this query does not fit the budget of ${limitText(limit, budget)}, ` +
      `give its lists a smaller \`first\`, or ${declare}`,
  );

/** The query would fit, but more important ones have taken the room. */
export const crowdedOut = (limit: Limit, budget: Budget): Errors =>
  tooLarge(
    `preloaded and mounted queries have used up the budget of ${limitText(limit, budget)}, preload less, or ${declare}`,
  );

/** The sync has ended a load, because it announced too many rows. */
export const tooManyRows = (rows: number): Errors =>
  tooLarge(
    `this query does not fit the budget, as it needs over ${Math.floor(rows)} rows at once: ` +
      `give its lists a smaller \`first\`, raise autoSync.bytes, or ${declare}`,
  );

export const notStored = temporaryErrors(
  'STORAGE_FAILED',
  'the device cannot store the rows of this query, so it will not open offline: free some space, and preload it again',
);

export const preloadsDropped = (count: number): Errors =>
  temporaryErrors(
    'PRELOAD_DROPPED',
    `${count} of the preloaded queries had to leave this device, as the storage or the budget of autoSync was full: ` +
      'preload again what must open offline',
  );
