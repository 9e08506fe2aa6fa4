/** The table of the endpoints of the API without GraphQL. */
import * as z from 'zod';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError, ForbiddenError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { jsonProblem, keepDigits } from '../../replica/values/json-text.ts';
import { checkOpenTo } from '../../resolvers/open-collections.ts';
import type { Endpoints, GetEndpoint, PostEndpoint } from './endpoint.ts';
import { fieldsAnswer } from './fields.ts';
import { errorOfCommand, extensionsOf, findQuery, mutationOf } from './operations.ts';
import { pull, push, streamOf } from './replication.ts';
import { checked, findSchema, foundSchema, writeSchema, writtenSchema } from './requests.ts';
import { rxdbSchema } from './rxdb-schema.ts';

const writtenField = z.union([
  z.object({ document: z.object({ _id: z.string() }) }).transform(({ document }) => document._id),
  z.object({ ids: z.array(z.string()) }).transform(({ ids: [id] }) => id ?? null),
]);

const foundPage = z.object({
  documents: z.object({
    nodes: z.array(z.object({ value: z.unknown() })),
    pageInfo: z.object({ hasNextPage: z.boolean(), endCursor: z.string().nullable() }),
  }),
});

const write: PostEndpoint = {
  summary: 'Carries out commands in one transaction: all of them count, or none.',
  request: writeSchema,
  answer: writtenSchema,
  operationFor(body) {
    const { commands, causality } = checked(writeSchema, body);
    return { extensions: extensionsOf(causality), errorFor: errorOfCommand, ...mutationOf(commands) };
  },
  answerFor: (data) => ({ ids: Object.values(Object(data)).map((field) => writtenField.parse(field)) }),
};

const find: PostEndpoint = {
  summary: 'Finds a page of documents.',
  request: findSchema,
  answer: foundSchema,
  operationFor: (body) => ({ query: findQuery, variables: checked(findSchema, body) }),
  answerFor(data) {
    const { nodes, pageInfo } = foundPage.parse(data).documents;
    return { documents: nodes.map(({ value }) => value), next: pageInfo.hasNextPage ? pageInfo.endCursor : null };
  },
};

const stream: GetEndpoint = {
  summary: 'Sends an event whenever there is something to pull.',
  mediaType: 'text/event-stream',
  parameters: { where: 'A filter, as JSON.' },
  read: (collection, _, parameters) => ({ subscription: streamOf(collection, whereIn(parameters)) }),
};

export interface EndpointOptions {
  readonly definitions: Definitions;
  /** Whether everybody may read the schema of a collection; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  /** Whether only the admin may send operations other than trusted documents. */
  readonly isTrustedOnly: boolean;
  /** Whether nobody has to sign in, so that commands have no secret to send. */
  readonly isOpen: boolean;
}

export function endpointsOf({ definitions, isSchemaPublic, isTrustedOnly, isOpen }: EndpointOptions): Endpoints {
  const checkShown = (collection: string, principal: Principal) => {
    if (!isOpen) checkOpenTo({ definitions, principal }, collection, 'collection');
  };
  const fields: GetEndpoint = {
    summary: 'The names and kinds of the fields of a collection.',
    mediaType: 'application/json',
    read(collection, principal) {
      checkShown(collection, principal);
      const access = { seesSchema: isSchemaPublic || principal.isAdmin, isTrustedOnly };
      return { json: fieldsAnswer(definitions.get(collection), principal, access, definitions.api) };
    },
  };
  const schema: GetEndpoint = {
    summary: 'The JSON schema of a collection for RxDB.',
    mediaType: 'application/json',
    read(collection, principal) {
      checkShown(collection, principal);
      if (isSchemaPublic || principal.isAdmin) return { json: rxdbSchema(collection, definitions.get(collection)) };
      throw new ForbiddenError('schemas are for the admin only: send ADMIN_SECRET, or set INTROSPECTION=everyone');
    },
  };
  return new Map<string, GetEndpoint | PostEndpoint>([
    ['/api/v1/collections/{collection}/fields', fields],
    ['/api/v1/replication/{collection}/schema', schema],
    ['/api/v1/replication/{collection}/stream', stream],
    ['/api/v1/store/write', write],
    ['/api/v1/store/find', find],
    ['/api/v1/replication/{collection}/pull', pull],
    ['/api/v1/replication/{collection}/push', push(definitions)],
  ]);
}

/** @throws {BadUserInputError} */
function whereIn(parameters: URLSearchParams): unknown {
  const text = parameters.get('where');
  if (text === null) return undefined;
  const problem = jsonProblem(text);
  if (problem !== undefined) throw new BadUserInputError('where', problem);
  try {
    return keepDigits(JSON.parse(text), text);
  } catch {
    throw new BadUserInputError('where', 'is not valid JSON');
  }
}
