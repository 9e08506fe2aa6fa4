/** The OpenAPI 3.1 document of the API without GraphQL. */
import * as z from 'zod';
import type { Endpoints, GetEndpoint, PostEndpoint } from './endpoint.ts';
import { components, errorsSchema } from './requests.ts';

const reference = (name: string) => `#/components/schemas/${name}`;

const jsonOf = (schema: z.ZodType) => ({
  'application/json': { schema: { $ref: reference(components.get(schema)?.id ?? '') } },
});

const headers = {
  'Causality-Token': 'The token of a former answer: the new one shows at least what that one showed.',
  'Idempotency-Key': 'A write with the same key counts once, however often it is sent.',
  'Idempotency-Since': 'A stamp from before the first attempt: a write whose key may have expired is refused.',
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

const parametersIn = (place: string, descriptions: Readonly<Record<string, string>>) =>
  Object.entries(descriptions).map(([name, description]) => parameter(place, name, description));

const getOf = (path: string, { summary, mediaType, parameters = {} }: GetEndpoint) => ({
  summary,
  parameters: [...namedIn(path), ...parametersIn('query', parameters)],
  responses: { 200: { description: summary, content: { [mediaType]: {} } } },
});

const postOf = (path: string, { summary, request, answer }: PostEndpoint) => ({
  summary,
  parameters: [...namedIn(path), ...parametersIn('header', headers)],
  requestBody: { required: true, content: jsonOf(request) },
  responses: {
    200: {
      description: 'The request was carried out.',
      headers: { 'Causality-Token': { schema: { type: 'string' } } },
      content: jsonOf(answer),
    },
    default: { description: 'Nothing was written, or it says so.', content: jsonOf(errorsSchema) },
  },
});

export function openApiDocument(endpoints: Endpoints): object {
  return {
    openapi: '3.1.0',
    info: { title: 'Tideline without GraphQL', version: '1' },
    servers: [{ url: '/' }],
    security: [{}, { token: [] }],
    paths: Object.fromEntries(
      Array.from(endpoints, ([path, endpoint]) => [
        path,
        'read' in endpoint ? { get: getOf(path, endpoint) } : { post: postOf(path, endpoint) },
      ]),
    ),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: schemas(),
    },
  };
}
