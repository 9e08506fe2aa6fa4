/** Who uses the whole schema where users see a smaller one. */
import type { Rights } from '../../access/rights.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { deviceDocuments } from '../../common/sync-documents.ts';
import { isOfAdapter } from './adapter-documents.ts';
import type { OperationRequest } from './request.ts';

/**
 * A mutation that changes nothing, with which the server tests its plugins. It selects a field, because a mutation of
 * only `__typename` would pass a plugin that wraps the resolvers of all mutations.
 */
export const controlWithField =
  'mutation TidelineControl { upsertMany(collection: "control", documents: []) { __typename } }';

/**
 * On an open server nobody is the admin, so tools such as a code generator get the app's schema. The console and the
 * commands say that they act as the admin, or as somebody else.
 */
function isOfAdmin({ principal, extensions }: OperationRequest, rights: Rights): boolean {
  const isTool = extensions?.asAdmin === true || extensions?.viewAs != null;
  return principal.isAdmin || (rights.isUnlimited && isTool);
}

/**
 * Hiding the generic API only tidies the schema: the rules protect the documents. A command with a user's
 * token asks for `generic`.
 */
export function needsGenericApi(request: OperationRequest, query: string, rights: Rights): boolean {
  const { extensions, isTranslated } = request;
  return isOfAdmin(request, rights) || extensions?.generic === true || isTranslated === true || isOfAdapter(query);
}

/**
 * For `api: { generated: false }`. An app may keep its checks in resolvers, so users cannot ask for the whole schema.
 * They get it only for fixed documents by which clients sync, reserve numbers and tell their presence.
 * None of these writes a document of the app.
 * @throws {ForbiddenError} for a user's request to the JSON API, or a command without the admin's secret
 */
export function needsGeneratedApi(request: OperationRequest, query: string, rights: Rights): boolean {
  if (isOfAdmin(request, rights) || deviceDocuments.has(query) || isOfAdapter(query)) return true;
  const isOfCommand = request.extensions?.asAdmin === true && request.extensions.generic === true;
  if (isOfCommand) throw new ForbiddenError('commands are for the admin only, as api.generated is false');
  if (request.isTranslated !== true) return false;
  if (query === controlWithField || rights.isUnlimited) return true;
  throw new ForbiddenError("the JSON API is for the admin only, as api.generated is false: use the app's operations");
}
