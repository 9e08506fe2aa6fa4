import { isRecord } from '../../common/is-record.ts';
import { pageOf } from './server.ts';

/** Asks for the `documents` of one page. */
export type PageReader = (page: { first: number; after: string | undefined }) => Promise<Record<string, unknown>>;

/** A page of large documents may be too large for a result, but one document never is. */
export async function fittingPage(
  read: PageReader,
  first: number,
  after: string | undefined,
): Promise<ReturnType<typeof pageOf>> {
  try {
    return pageOf(await read({ first, after }));
  } catch (error) {
    if (first === 1 || !isRecord(error) || error.code !== 'PAYLOAD_TOO_LARGE') throw error;
    return fittingPage(read, Math.ceil(first / 8), after);
  }
}
