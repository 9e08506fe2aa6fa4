import { isRecord } from '../../common/is-record.ts';
import { pageOf } from './server.ts';

/** Asks for the `documents` of one page. */
export type PageReader = (page: { first: number; after: string | undefined }) => Promise<Record<string, unknown>>;

/** A page of large documents may be too large for a result, but one document never is. */
export async function fitting<Page>(read: (first: number) => Promise<Page>, first: number): Promise<Page> {
  try {
    return await read(first);
  } catch (error) {
    if (first === 1 || !isRecord(error) || error.code !== 'PAYLOAD_TOO_LARGE') throw error;
    return fitting(read, Math.ceil(first / 8));
  }
}

export const fittingPage = (read: PageReader, size: number, after: string | undefined) =>
  fitting(async (first) => pageOf(await read({ first, after })), size);
