/** Reads what was erased: from the records of a site, or from an operator's list. */
import { open } from 'node:fs/promises';
import * as z from 'zod';
import { ConfigurationError, TidelineError } from '../../common/errors.ts';
import { timeAt } from '../../replica/crdt/clock.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import {
  carriedCollection,
  erasuresCollection,
  tombstoneId,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { checkCollection, checkId } from '../../resolvers/arguments.ts';
import { type Erased, erasedOf } from '../../server/erasure/carried.ts';

export interface Records {
  all(collection: string): Iterable<Pick<StoredDocument, 'id' | 'state'>>;
}

export function erasedIn(records: Records): readonly Erased[] {
  const requests = new Map<string, Erased>();
  for (const { id, state } of records.all(erasuresCollection)) {
    const fields = documentValue(state);
    // A spoke's record of its hub's erasure names no document. It is left out, as the hub sends it again (X9).
    if (fields.collection) requests.set(id, erasedOf({ ...fields, erasure: id }));
  }
  const found = [...requests.values()];
  for (const { state } of records.all(tombstonesCollection)) {
    const erased = erasedOf(documentValue(state));
    const request = requests.get(erased.erasure);
    if (request) found.push({ ...erased, time: Math.min(erased.time, request.time) });
  }
  for (const { state } of records.all(carriedCollection)) found.push(erasedOf(documentValue(state)));
  return found;
}

const entryType = z.object({
  collection: z.string(),
  id: z.string(),
  subject: z.string().nullish(),
  requestedAt: z.iso.datetime({ offset: true }).optional(),
});

/** A line is one erasure, or the server's answer to the query `erasures`. */
const lineType = z.union([
  entryType.transform((entry) => [entry]),
  z.object({ data: z.object({ erasures: z.array(entryType) }) }).transform(({ data }) => data.erasures),
]);

const expected =
  'write one erasure a line, such as {"collection":"users","id":"ada","requestedAt":"2026-03-01T09:15:00Z"}';

/** @throws {ConfigurationError} names the first bad line */
export async function erasedInList(path: string): Promise<readonly Erased[]> {
  await using file = await open(path);
  const found: Erased[] = [];
  let number = 0;
  for await (const line of file.readLines()) {
    number += 1;
    // This also drops a byte order mark.
    const json = line.trim();
    if (json === '') continue;
    try {
      for (const entry of lineType.parse(JSON.parse(json))) found.push(erasedBy(entry));
    } catch (error) {
      throw new ConfigurationError([`line ${number}: ${error instanceof TidelineError ? error.message : expected}`]);
    }
  }
  return found;
}

function erasedBy({ collection, id, subject, requestedAt }: z.output<typeof entryType>): Erased {
  const name = { collection: checkCollection(collection), id: checkId(id, 'id') };
  return {
    ...name,
    erasure: tombstoneId(name),
    time: requestedAt === undefined ? 0 : timeAt(Date.parse(requestedAt)),
    subject: subject ? checkId(subject, 'subject') : null,
  };
}
