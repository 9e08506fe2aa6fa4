/** An operation as the app has called it. It becomes a `ClientRequest` once the parser is here, with the engine. */
import { invariant } from '../../../common/invariant.ts';
import { jsonFieldsOf } from '../../connection/json.ts';
import { checkedHeaders } from '../../connection/own-headers.ts';
import { checkedFlag } from './checks.ts';
import { compactTextOf } from './compact-text.ts';
import { isNode, trustedIdOf } from './documents.ts';
import { type Outline, outlineOf } from './outline.ts';
import type { ClientRequest, LibraryOptions, RequestBody, requestOf } from './requests.ts';

export interface Parser {
  readonly requestOf: typeof requestOf;
}

/** A query in the form in which it can be sent without the parser. */
export interface EarlyQuery extends Pick<Outline, 'objectKeys'>, Pick<ClientRequest, 'headers'> {
  readonly body: RequestBody;
}

export interface Operation {
  readonly kind: ClientRequest['kind'];
  /** Is set for a query that was called before the parser had loaded. */
  readonly early?: EarlyQuery | undefined;
  /** Each call gives the same object, in which files get their ids. @throws {RequestError} @throws {GraphQLError} */
  request(parser: Parser): ClientRequest;
}

/** The arguments of `requestOf`. */
type Call = Parameters<typeof requestOf>;

/** Copies the variables, as the app may change them later. @throws {RequestError} @throws {GraphQLError} */
export function operationOf(parser: Parser | undefined, ...call: Call): Operation {
  if (parser === undefined) return unparsed(...call);
  const request = parser.requestOf(...call);
  return { kind: request.kind, request: () => request };
}

/** @returns undefined unless the name picks exactly one operation */
function kindIn({ definitions }: Outline, operationName: string | undefined): Operation['kind'] | undefined {
  const operations = definitions.filter(({ kind }) => kind !== 'fragment');
  const [picked, ...others] = operations.filter(({ name }) => operationName === undefined || name === operationName);
  const kinds = ['query', 'mutation', 'subscription'] as const;
  return others.length === 0 ? kinds.find((kind) => kind === picked?.kind) : undefined;
}

function unparsed(document: unknown, values: unknown, given: LibraryOptions = {}, files?: Call[3]): Operation {
  const options = { ...given, headers: checkedHeaders(given.headers), partial: checkedFlag('partial', given.partial) };
  const query = isNode(document) ? compactTextOf(document) : String(document);
  const outline = outlineOf(query);
  const operationName = options.operationName || undefined;
  const found = kindIn(outline, operationName);
  // The parser will say what is wrong with a document that has no such operation.
  const kind = found ?? 'query';
  const keepFile = files && found !== 'query' ? (file: Blob) => file : undefined;
  const variables = jsonFieldsOf(Object(values), ['variables'], keepFile);
  const extensions = { trusted: trustedIdOf(document, options), identify: true } as const;
  const body = { query, operationName, variables, extensions };
  let request: ClientRequest | undefined;
  return {
    kind,
    early: found === 'query' ? { body, headers: options.headers, objectKeys: outline.objectKeys } : undefined,
    request(parser) {
      request ??= parser.requestOf(document, variables, options, files);
      invariant(request.kind === kind, 'the outline of a valid document has the kind of its operation');
      return request;
    },
  };
}
