/**
 * The endpoint from which RxDB replicates a collection: `pull` continues from a checkpoint, `push` writes what changed
 * in one transaction, and `stream` tells when there is something to pull.
 */

import * as z from 'zod';
import type { Definitions } from '../../definitions/definitions.ts';
import { storedKeypath, withStoredKeys } from '../../definitions/renames.ts';
import { fieldBelow, rootOf } from '../../definitions/values.ts';
import { formatKeypath, parseKeypath } from '../../replica/values/keypath.ts';
import { clientError } from '../operation/graphql-errors.ts';
import { commandsFor, type Kinds } from './difference.ts';
import type { PostEndpoint } from './endpoint.ts';
import { commandOf, extensionsOf, type GraphQLOperation, mutationOf } from './operations.ts';
import { checked, filterSchema, pulledSchema, pullSchema, pushedSchema, pushSchema } from './requests.ts';
import { checkCountsByKey, isEditOfRxDb } from './unmarked-counters.ts';

const pullQuery = (selection: string) => `query($collection:String!,$where:Filter,$after:CausalToken,$first:Int){
  changes(collection:$collection,where:$where,after:$after,first:$first){
    initial documents{${selection}} removed{_id} token hasMore
  }
}`;
const variant = '{type value replica writtenAt}';
const ofValues = pullQuery('value');
const withConflicts = pullQuery(`value conflicts{path shown${variant} retained${variant}}`);

const streamQuery =
  'subscription($collection:String!,$where:Filter){documents(collection:$collection,where:$where){token}}';

const changes = z.object({
  changes: z.object({
    initial: z.boolean(),
    documents: z.array(z.object({ value: z.looseObject({}), conflicts: z.array(z.looseObject({})).optional() })),
    removed: z.array(z.object({ _id: z.string() })),
    token: z.string(),
    hasMore: z.boolean(),
  }),
});

export const pull: PostEndpoint = {
  summary: 'Gives the documents that changed since a checkpoint.',
  request: pullSchema,
  answer: pulledSchema,
  operationFor(body, collection) {
    const { checkpoint, where, limit, conflicts } = checked(pullSchema, body);
    const query = conflicts === true ? withConflicts : ofValues;
    return { query, variables: { collection, where, after: checkpoint?.token, first: limit } };
  },
  answerFor(data, { query }) {
    const { initial, documents, removed, token, hasMore } = changes.parse(data).changes;
    const states = [
      ...documents.map(({ value }) => ({ ...value, _deleted: false })),
      ...removed.map(({ _id }) => ({ _id, _deleted: true })),
    ];
    const page = { documents: states, checkpoint: { token }, initial, hasMore };
    if (query !== withConflicts) return page;
    const listed = documents.flatMap(({ value: { _id }, conflicts = [] }) => conflicts.map((one) => ({ _id, ...one })));
    return { conflicts: listed, ...page };
  },
};

/** An app that pushes states has no `upsert` to call first. */
const goneMessage = (collection: string, id: string | undefined): string =>
  `document ${JSON.stringify(id)} of ${JSON.stringify(collection)} was removed, or you may not see it: the edit was not saved`;

export const push = (definitions: Definitions): PostEndpoint => ({
  summary: 'Writes what changed in documents, in one transaction.',
  request: pushSchema,
  answer: pushedSchema,
  operationFor(body, collection) {
    const { rows, counters, causality } = checked(pushSchema, body);
    const root = rootOf(definitions.get(collection));
    const pathOf = (text: string, argument: string) => storedKeypath(root, parseKeypath(text, argument));
    const named = new Set(counters?.map((path, index) => formatKeypath(pathOf(path, `counters.${index}`))));
    const kinds: Kinds = {
      isCounter: (path) =>
        definitions.isCounter(collection, path) || (named.size > 0 && named.has(formatKeypath(path))),
      isSet: (path) => fieldBelow(root, path)?.kind === 'setOf',
    };
    const commands = rows.map((row, index) => {
      const settled = row.settles?.map((path, at) => pathOf(path, `rows.${index}.settles.${at}`));
      const edit = { before: row.assumedMasterState, after: row.newDocumentState };
      const { before, after } = withStoredKeys(root, edit, `rows.${index}`);
      const ofRow = commandsFor(collection, { assumedMasterState: before, newDocumentState: after }, kinds, settled);
      if (isEditOfRxDb(row, counters)) checkCountsByKey(ofRow, root, named, `rows.${index}`);
      return ofRow;
    });
    const rowOf = commands.flatMap((ofRow, index) => ofRow.map(() => index));
    return {
      ...mutationOf(commands.flat()),
      extensions: extensionsOf(causality),
      errorFor(error) {
        const command = commandOf(error);
        const { extensions } = error;
        // Custom resolvers may use any code, so `argument` tells a client that the rows were judged, and not its
        // token or its path.
        if (command === undefined) {
          if (extensions.code === 'UNTRUSTED_DOCUMENT') return error;
          return clientError(error.message, { extensions: { argument: 'rows', ...extensions } });
        }
        const index = rowOf[command];
        const argument = `rows.${index}`;
        const id = index === undefined ? undefined : rows[index]?.newDocumentState._id;
        const message = extensions.code === 'DOCUMENT_NOT_FOUND' ? goneMessage(collection, id) : error.message;
        return clientError(`${argument}: ${message}`, { extensions: { ...extensions, argument } });
      },
    };
  },
  answerFor: () => ({ conflicts: [] }),
  // What a repeated push gave the first time does not matter: it counted.
  isDoneOnceReplayed: true,
  mustRemove: true,
});

/** @param where the text of a filter, as JSON @throws {BadUserInputError} */
export function streamOf(collection: string, where: unknown): GraphQLOperation {
  return { query: streamQuery, variables: { collection, where: checked(filterSchema.optional(), where) ?? null } };
}
