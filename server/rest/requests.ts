/**
 * The requests and answers of the API without GraphQL. Requests are checked by these definitions, and the OpenAPI
 * document shows them.
 */
import * as z from 'zod';
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { LongNumber } from '../../replica/values/long-number.ts';
import type { FilterInput } from '../../resolvers/filters.ts';

/** The definitions that the OpenAPI document lists by their names. */
export const components = z.registry<{ readonly id: string }>();

const json = z.unknown().meta({ description: 'Any JSON value.' });
const isNumber = (value: unknown): value is number | LongNumber =>
  Number.isFinite(value) || value instanceof LongNumber;
const amount = z.unknown().refine(isNumber, 'must be a number').meta({ type: 'number' });
const members = z
  .array(json)
  .meta({ description: 'Members of a set. `discard` also takes keys of a mapOf or a json field.' });
const keypath = z.string().meta({ description: 'A keypath, such as `address.city`.', examples: ['address.city'] });
const collection = z.string().meta({ description: 'The name of a collection.', examples: ['countries'] });
const id = z.string().meta({ description: 'The `_id` of a document.', examples: ['ISL'] });

const ifUnchangedSince = z
  .string()
  .optional()
  .meta({ description: 'A causality token: PRECONDITION_FAILED if the document has changed since.' });

const documentSchema = z
  .unknown()
  .refine(isRecord, 'must be a JSON object')
  .meta({ type: 'object', description: 'A document as JSON, with its `_id`.' })
  .register(components, { id: 'Document' });

const operationSchema = z
  .discriminatedUnion('method', [
    z.strictObject({ method: z.literal('set'), path: keypath, value: json }),
    z.strictObject({ method: z.literal('remove'), path: keypath }),
    z.strictObject({ method: z.literal('increment'), path: keypath, value: amount }),
    z.strictObject({ method: z.literal('replaceWithCounter'), path: keypath }),
    z.strictObject({ method: z.literal('add'), path: keypath, value: members }),
    z.strictObject({ method: z.literal('discard'), path: keypath, value: members }),
  ])
  .meta({ description: 'A change of one field.' })
  .register(components, { id: 'Operation' });
export type Operation = z.infer<typeof operationSchema>;

const upsertSchema = z
  .strictObject({ method: z.literal('upsert'), collection, id: id.optional(), value: documentSchema })
  .meta({ description: 'Creates a document, or merges the fields of `value` into it.' })
  .register(components, { id: 'Upsert' });
const updateSchema = z
  .strictObject({ method: z.literal('update'), collection, id, value: z.array(operationSchema), ifUnchangedSince })
  .meta({ description: 'Changes fields of a document that exists.' })
  .register(components, { id: 'Update' });
const removeSchema = z
  .strictObject({ method: z.literal('remove'), collection, id, ifUnchangedSince })
  .meta({ description: 'Removes a document.' })
  .register(components, { id: 'Remove' });

const commandSchema = z
  .discriminatedUnion('method', [upsertSchema, updateSchema, removeSchema])
  .register(components, { id: 'Command' });
export type Command = z.infer<typeof commandSchema>;

/** `earlierIn` checks the members, as it does for GraphQL. */
const member = (type: string, description: string) => z.unknown().optional().meta({ type, description });

const causalitySchema = z
  .strictObject({
    basedOn: member('string', 'The token of what the user had seen. Values that it does not show are kept.'),
    seen: member('object', "For a pushed removal: `tokens` that the user had seen, and the device's other `clients`."),
    writtenAt: member('number', 'When the user made the write, in milliseconds since 1970. The later value is shown.'),
    client: member('string', 'A name of the device or outbox. A write replaces what the same client wrote before.'),
    claims: member(
      'object',
      'The claims that the user had. The write is refused if it would use one that has changed.',
    ),
  })
  .meta({ description: 'Says that the write was made earlier. docs/guide/syncing.md' })
  .register(components, { id: 'Causality' });
const causality = causalitySchema.optional();

export const writeSchema = z
  .strictObject({ commands: z.array(commandSchema).min(1).max(operationLimits.commands), causality })
  .register(components, { id: 'WriteRequest' });
const replayed = z
  .strictObject({ idempotency: z.strictObject({ replayed: z.literal(true) }) })
  .optional()
  .meta({ description: 'Only if a request with the same Idempotency-Key was carried out before.' });

export const writtenSchema = z
  .strictObject({
    ids: z.array(id.nullable()).meta({
      description: 'For each command the `_id` of its document; null if a command found nothing to remove.',
    }),
    extensions: replayed,
  })
  .register(components, { id: 'WriteAnswer' });

export const filterSchema: z.ZodType<FilterInput> = z
  .strictObject({
    path: keypath.optional(),
    eq: json.optional(),
    ne: json.optional(),
    gt: json.optional(),
    gte: json.optional(),
    lt: json.optional(),
    lte: json.optional(),
    in: z.array(json).optional(),
    exists: z.boolean().optional(),
    contains: json.optional(),
    startsWith: z.string().optional(),
    mode: z.enum(['DEFAULT', 'INSENSITIVE']).optional(),
    hasConflicts: z.boolean().optional(),
    get and() {
      return z.array(filterSchema).optional();
    },
    get or() {
      return z.array(filterSchema).optional();
    },
    get not() {
      return filterSchema.optional();
    },
  })
  .meta({ description: 'The input `Filter` of the GraphQL schema: all its members must hold.' })
  .register(components, { id: 'Filter' });

const orderSchema = z.strictObject({ path: keypath, direction: z.enum(['ASC', 'DESC']).optional() });

export const findSchema = z
  .strictObject({
    collection,
    where: filterSchema.optional(),
    search: z.string().optional().meta({ description: 'Words to find in the `search` fields of the collection.' }),
    orderBy: z.array(orderSchema).optional(),
    first: z.int().min(0).max(queryLimits.pageSize).optional().meta({ description: 'The size of the page.' }),
    after: z.string().optional().meta({ description: 'The `next` of the page before.' }),
    offset: z.int32().min(0).optional().meta({ description: 'Leaves out this many documents before the page.' }),
  })
  .register(components, { id: 'FindRequest' });
export const foundSchema = z
  .strictObject({
    documents: z.array(documentSchema),
    next: z.string().nullable().meta({ description: 'Continues after this page; null after the last one.' }),
  })
  .register(components, { id: 'FindAnswer' });

const checkpointSchema = z
  .strictObject({ token: z.string() })
  .meta({ description: 'How far a copy of a collection is. Every replica of the site knows it, for 30 days.' })
  .register(components, { id: 'Checkpoint' });

/** A document in the form in which RxDB replicates it. */
const stateSchema = z
  .looseObject({ _id: z.string(), _deleted: z.boolean().optional() })
  .meta({ description: 'The fields of a document, and whether it is removed.' })
  .register(components, { id: 'DocumentState' });

export const pullSchema = z
  .strictObject({
    checkpoint: checkpointSchema.nullable().optional(),
    where: filterSchema.optional(),
    limit: z.int().min(1).max(queryLimits.pageSize).optional(),
    conflicts: z.boolean().optional().meta({ description: 'Whether the answer lists the conflicts of its documents.' }),
  })
  .register(components, { id: 'PullRequest' });

const variantSchema = z
  .strictObject({
    type: z.enum(['REGISTER', 'MAP', 'COUNTER']),
    value: json,
    replica: z.string(),
    writtenAt: z.string().meta({ format: 'date-time' }),
  })
  .meta({ description: 'One of the values of a field that was written concurrently.' })
  .register(components, { id: 'Variant' });
const conflictSchema = z
  .strictObject({ _id: id, path: keypath, shown: variantSchema, retained: z.array(variantSchema) })
  .meta({ description: 'A field that was written concurrently.' })
  .register(components, { id: 'Conflict' });

export const pulledSchema = z
  .strictObject({
    documents: z.array(stateSchema),
    checkpoint: checkpointSchema,
    initial: z.boolean().meta({
      description: 'If true, the copy begins anew: documents that are on no page until `hasMore` is false are gone.',
    }),
    hasMore: z.boolean(),
    conflicts: z.array(conflictSchema).optional().meta({ description: 'All those of `documents`, if asked for.' }),
  })
  .register(components, { id: 'PullAnswer' });

const rowSchema = z
  .strictObject({
    assumedMasterState: stateSchema.nullable().optional(),
    newDocumentState: stateSchema,
    settles: z.array(keypath).optional().meta({
      description: 'Fields that are written even if they are unchanged, or removed if the new state lacks them.',
    }),
  })
  .meta({ description: 'Two states of a document. Only what differs between them is written.' })
  .register(components, { id: 'PushedRow' });
export type PushedRow = z.infer<typeof rowSchema>;

export const pushSchema = z
  .strictObject({
    rows: z
      .array(rowSchema)
      .min(1)
      .max(operationLimits.commands / 2),
    counters: z.array(keypath).optional().meta({
      description: 'Counters that no definition names. The RxDB adapter also names each mapOf whose counters it knows.',
    }),
    causality,
  })
  .register(components, { id: 'PushRequest' });
export const pushedSchema = z
  .strictObject({
    conflicts: z.array(stateSchema).max(0).meta({ description: 'Always empty: the server merges.' }),
    extensions: replayed,
  })
  .register(components, { id: 'PushAnswer' });

export const errorsSchema = z
  .object({
    errors: z
      .array(
        z.object({
          message: z.string(),
          extensions: z.looseObject({ code: z.string(), retry: z.enum(['never', 'same', 'elsewhere']) }),
        }),
      )
      .min(1),
  })
  .meta({ description: 'Errors in the form of GraphQL. docs/guide/errors.md lists the codes.' })
  .register(components, { id: 'Errors' });

/** Zod would otherwise gather an issue for each of a million faulty items. */
const untilFirstIssue: z.core.ParseContextInternal<z.core.$ZodIssue> = { abortEarly: true };

/** @throws {BadUserInputError} names the first member that does not fit: `commands.0.id` */
export function checked<Schema extends z.ZodType>(schema: Schema, body: unknown): z.infer<Schema> {
  const { data, error } = schema.safeParse(body, untilFirstIssue);
  if (error === undefined) return data;
  const [issue] = error.issues;
  const argument = issue?.path.join('.') || 'the body';
  throw new BadUserInputError(argument, issue?.message ?? 'is not valid');
}
