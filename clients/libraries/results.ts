/** What a result says about itself. */
import type { GraphQLFormattedError } from 'graphql';
import type { Result } from '../client/api/types.ts';
import { valueAt } from './data.ts';

/** A result of a watched page. */
export interface PageResult extends Result {
  /** Set if the result lacks a non-null value, and the user has seen the page before: its last complete data. */
  readonly seen?: Result['data'];
}

export const isNotSynced = ({ extensions }: GraphQLFormattedError): boolean => extensions?.code === 'NOT_SYNCED';

/** Whether the data are the device's, and so include the unsent writes. */
export const isLocal = (result: Result | undefined): boolean =>
  result?.extensions.source === 'device' && Boolean(result.data) && (result.errors ?? []).every(isNotSynced);

/** Whether other queries may show later values of the result's objects. */
export const isSuperseded = (result: Result | undefined): boolean => result?.extensions.superseded === true;

/** Whether only the server could answer, and did not. The data of a cleared client must go instead. */
export const isUnreachable = ({ data, errors, extensions }: Result): boolean =>
  !data && !extensions.cleared && errors?.every(isNotSynced) === true;

/** Whether the error stands for one field whose value the device lacks. */
export const isHole = (error: GraphQLFormattedError, { data }: Result): boolean =>
  isNotSynced(error) && error.path !== undefined && valueAt(data, error.path) === null;

export const isNonNullHole = (error: GraphQLFormattedError, result: Result): boolean =>
  error.extensions?.nonNull === true && isHole(error, result);

/** Whether the data have null in a non-null field, because the device lacks its value. */
export const lacksNonNull = (result: Result | undefined): boolean =>
  result?.errors?.some((error) => isNonNullHole(error, result)) === true;
