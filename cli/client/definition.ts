/** Asks a server for the fields of a collection. */
import * as z from 'zod';
import { type Field, fieldsPath } from './fields.ts';
import type { Server } from './server.ts';

const fieldType: z.ZodType<Field> = z.lazy(() =>
  z.object({
    kind: z.string(),
    renamed: z.string().optional(),
    interimNames: z.array(z.string()).optional(),
    format: z.string().optional(),
    reserves: z.boolean().optional(),
    values: z.array(z.string()).optional(),
    of: fieldType.optional(),
    fields: z.record(z.string(), fieldType).optional(),
  }),
);

const answerType = z.object({
  fields: z.record(z.string(), fieldType).nullable(),
  isClosed: z.boolean().optional(),
  uniqueKeys: z.array(z.object({ keys: z.array(z.string()), ignoresCase: z.boolean() })).optional(),
});

/** The definition of a collection as that of a map; undefined if it has none, or the server does not tell it. */
export async function definitionOf(
  server: Server,
  collection: string,
  warn: (message: string) => void,
): Promise<Field | undefined> {
  const response = await server.get(fieldsPath(collection));
  const { data } = answerType.safeParse(await response.json().catch(() => undefined));
  // The first operation says better what is wrong with a token.
  if (data === undefined && response.status !== 401) {
    warn(`${response.url} does not tell the fields (status ${response.status}): the collection counts as undefined`);
  }
  return data?.fields == null ? undefined : { ...data, kind: 'map', fields: data.fields };
}
