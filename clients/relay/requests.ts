/** Translates between Relay's operations and responses, and those of the device client. */
import type {
  CacheConfig,
  ConcreteRequest,
  GraphQLResponse,
  OperationDescriptor,
  RequestParameters,
  UploadableMap,
  Variables,
} from 'relay-runtime';
import type { Result } from '../client/api/types.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { optionsIn } from '../libraries/context.ts';
import { withValueAt } from '../libraries/data.ts';
import type { Request } from '../libraries/page.ts';

export interface RelayRequest extends Request {
  readonly node: ConcreteRequest;
}

/** Undefined if the compiler has left the text out. */
export function requestOf(
  { id, text }: RequestParameters,
  variables: Variables,
  config?: CacheConfig | null,
): Request | undefined {
  const options = optionsIn({ documentId: id, ...config?.metadata });
  return text ? { document: text, text, variables, options } : undefined;
}

export function queryOf({ request: { node, variables, cacheConfig } }: OperationDescriptor): RelayRequest | undefined {
  const request = node.params.operationKind === 'query' ? requestOf(node.params, variables, cacheConfig) : undefined;
  return request && { ...request, node };
}

/** Apps name an uploadable after its variable, or by its path in a multipart request. */
export function withFiles(variables: Variables, files: UploadableMap | null | undefined): Variables {
  const pathOf = (name: string) => name.replace(/^variables\./, '').split('.');
  return Object.entries(files ?? {}).reduce((all, [name, file]) => withValueAt(all, pathOf(name), file), variables);
}

/** Relay writes into `extensions`. The cast holds because its types differ from GraphQL's only in being mutable. */
export const responseOf = (result: Result) => ({ ...result, extensions: { ...result.extensions } }) as GraphQLResponse;

export function withoutText({ name }: RequestParameters): RequestError {
  const remedy =
    "in the compiler's persistConfig, set include_query_text (beside file) or includeQueryText (beside url)";
  return new RequestError(finalErrors('BAD_USER_INPUT', `the device needs the text of ${name} to run it: ${remedy}`));
}
