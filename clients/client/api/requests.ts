/** The app's documents and variables, in the forms that the engine and the server take. */
import { type DocumentNode, getOperationAST, type OperationTypeNode, parse, print } from 'graphql';
import { memoized } from '../../../common/memoized.ts';
import { jsonFieldsOf } from '../../connection/json.ts';
import { checkedHeaders } from '../../connection/own-headers.ts';
import { badInput } from '../../connection/request-error.ts';
import type { LocalRequest, Variables } from '../../device/engine-types.ts';
import { checkedFlag } from './checks.ts';
import { isNode, trustedIdOf } from './documents.ts';
import type { Result, WatchOptions } from './types.ts';

export interface RequestBody {
  readonly query: string;
  readonly operationName?: string | undefined;
  readonly variables: Variables;
  readonly extensions: { readonly trusted: string | true; readonly identify?: true };
}

/** A file in the variables of a mutation. */
export interface FileVariable {
  readonly file: Blob;
  /** Puts the id of the file's attachment into the request's variables. */
  setId(id: string): void;
}

export interface ClientRequest extends LocalRequest {
  /** The request can be run or sent only once each of these has its id. */
  readonly fileVariables: readonly FileVariable[];
  readonly kind: `${OperationTypeNode}`;
  readonly body: RequestBody;
  readonly isFresh: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  /** The option `partial`. */
  readonly allowsPartial?: boolean | undefined;
  /** @see LibraryOptions */
  readonly awaitsValues?: boolean;
}

/** What only the adapters of the libraries pass. */
export interface LibraryOptions extends WatchOptions {
  /** Online, a watch waits for the values that only the server has, as components rely on the schema's types. */
  readonly awaitsValues?: boolean;
}

/** The device client as `tideline/next` knows it. This method is no part of the public `Client`. */
export interface RenderingClient {
  noteRendered(request: ClientRequest, result: Result): Promise<void>;
}

/** The limit of the cache. An app has fewer documents, unless it puts values into their text. */
const mostParsed = 1_000;

const parsedByText = new Map<string, DocumentNode>();

/** @throws {GraphQLError} */
export function documentOf(text: string): DocumentNode {
  const document = parsedByText.get(text) ?? parse(text);
  if (parsedByText.size >= mostParsed) parsedByText.clear();
  parsedByText.set(text, document);
  return document;
}

const printed = memoized((document: DocumentNode) => print(document));

/** Stands for a file until it has an id. The server refuses this text, whereas a null could drop the file silently. */
const unstoredFile = 'a file that the device has not stored';

/**
 * Copies the variables, as the app may change them later.
 * @param files whether a mutation may have files in its variables @throws {RequestError} @throws {GraphQLError}
 */
export function requestOf(
  given: unknown,
  values: unknown,
  options: LibraryOptions = {},
  files?: 'with files',
): ClientRequest {
  const query = isNode(given) ? printed(given) : String(given);
  const document = documentOf(query);
  const operationName = options.operationName || undefined;
  const kind = getOperationAST(document, operationName)?.operation;
  if (kind === undefined) throw badInput('operationName: name one operation of the document');
  const fileVariables: FileVariable[] = [];
  const onFile = (file: Blob, [, ...keys]: readonly string[]) => {
    const last = keys.pop() ?? '';
    const holder = () => keys.reduce((outer, key) => Object(outer[key]), variables);
    fileVariables.push({ file, setId: (id) => void Object.assign(holder(), { [last]: id }) });
    return unstoredFile;
  };
  const variables = jsonFieldsOf(Object(values), ['variables'], files && kind === 'mutation' ? onFile : undefined);
  return {
    kind,
    document,
    operationName,
    variables,
    fileVariables,
    body: { query, operationName, variables, extensions: { trusted: trustedIdOf(given, options) } },
    isFresh: options.fresh === true,
    headers: checkedHeaders(options.headers),
    allowsPartial: checkedFlag('partial', options.partial),
    awaitsValues: options.awaitsValues,
  };
}

/**
 * Asks the server to add each document's id to a query's result, so that the device can match the result with its rows.
 */
export function identifying(request: ClientRequest): ClientRequest {
  const { kind, body } = request;
  if (kind !== 'query') return request;
  return { ...request, body: { ...body, extensions: { ...body.extensions, identify: true } } };
}
