/** D11. Who uses the whole schema where users see a smaller one. The rules, not the schema, protect documents. */
import type { Rights } from '../../access/rights.ts';
import { isOfAdapter } from './adapter-documents.ts';
import type { OperationRequest } from './request.ts';

/**
 * On an open server nobody is the admin, so tools such as a code generator get the app's schema. The console and the
 * commands say that they act as the admin, or as somebody else. A command with a user's token asks for `generic`.
 */
export function needsWholeSchema(request: OperationRequest, query: string, rights: Rights): boolean {
  const { principal, extensions, isTranslated } = request;
  const isTool = rights.isUnlimited && (extensions?.asAdmin === true || extensions?.viewAs != null);
  return principal.isAdmin || isTool || extensions?.generic === true || isTranslated === true || isOfAdapter(query);
}
