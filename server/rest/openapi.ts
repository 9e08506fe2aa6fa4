/** The OpenAPI 3.1 document of the API without GraphQL. */
import { z } from 'zod';
import { components, errorsSchema } from './requests.ts';
import type { Routes } from './route.ts';

const reference = (name: string) => `#/components/schemas/${name}`;

const jsonOf = (schema: z.ZodType) => ({
  'application/json': { schema: { $ref: reference(components.get(schema)?.id ?? '') } },
});

const headers = {
  'Causality-Token': 'The token of a former answer: the new one shows at least what that one showed.',
  'Idempotency-Key': 'A write with the same key counts once, however often it is sent.',
};

/** Zod gives each definition an address of its own, which would move its references. */
const schemas = () =>
  Object.fromEntries(
    Object.entries(z.toJSONSchema(components, { uri: reference, io: 'input' }).schemas).map(
      ([name, { $schema, $id, ...schema }]) => [name, schema],
    ),
  );

const parameter = (place: string, name: string, description: string) => ({
  name,
  in: place,
  description,
  required: place === 'path',
  schema: { type: 'string' },
});

const namedIn = (path: string) =>
  path.includes('{collection}') ? [parameter('path', 'collection', 'The name of a collection.')] : [];

/** What is read by GET. */
const read = (path: string, summary: string, mediaType: string, more: readonly object[] = []) => ({
  [path]: {
    get: {
      summary,
      parameters: [...namedIn(path), ...more],
      responses: { 200: { description: summary, content: { [mediaType]: {} } } },
    },
  },
});

const where = parameter('query', 'where', 'A filter, as JSON.');

export function openApiDocument(routes: Routes): object {
  return {
    openapi: '3.1.0',
    info: { title: 'Tideline without GraphQL', version: '1' },
    servers: [{ url: '/' }],
    security: [{}, { token: [] }],
    paths: {
      ...read(
        '/api/v1/collections/{collection}/fields',
        'The names and kinds of the fields of a collection.',
        'application/json',
      ),
      ...read(
        '/api/v1/replication/{collection}/schema',
        'The JSON schema of a collection for RxDB.',
        'application/json',
      ),
      ...read(
        '/api/v1/replication/{collection}/stream',
        'Sends an event whenever there is something to pull.',
        'text/event-stream',
        [where],
      ),
      ...Object.fromEntries(
        Array.from(routes, ([path, { summary, request, answer }]) => [
          path,
          {
            post: {
              summary,
              parameters: [
                ...namedIn(path),
                ...Object.entries(headers).map(([name, description]) => parameter('header', name, description)),
              ],
              requestBody: { required: true, content: jsonOf(request) },
              responses: {
                200: {
                  description: 'The request was carried out.',
                  headers: { 'Causality-Token': { schema: { type: 'string' } } },
                  content: jsonOf(answer),
                },
                default: { description: 'Nothing was written, or it says so.', content: jsonOf(errorsSchema) },
              },
            },
          },
        ]),
      ),
    },
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: schemas(),
    },
  };
}
