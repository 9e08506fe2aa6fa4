/** Finds the roles that documents give a user, by the option `roles`. */
import type { Definitions, RolesDefinition } from '../definitions/definitions.ts';
import { queriedPath } from '../definitions/field-comparison.ts';
import { readStored } from '../definitions/kinds.ts';
import { hasItems } from '../definitions/values.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { compileFilter, type Filter } from '../replica/query/filters/filter.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { awaitsRemoval } from './pending-removals.ts';
import type { Principal } from './principal.ts';

/** The principal with the roles of its token and of the reader's documents. The same object if it has just these. */
export function withGrantedRoles(definitions: Definitions, reader: DocumentReader, principal: Principal): Principal {
  const { subject, roles: former, tokenRoles = former } = principal;
  if (subject === undefined) return principal;
  const granted = new Set(grantedRoles(definitions, reader, subject)).difference(new Set(tokenRoles));
  // Hashes of the list name caches, so all replicas must give it one order.
  const roles = [...tokenRoles, ...[...granted].sort()];
  const isSame = roles.length === former.length && roles.every((role, place) => role === former[place]);
  return isSame ? principal : { ...principal, roles, tokenRoles };
}

/** The user whose roles a document decides. */
export function subjectOf({ subject }: RolesDefinition, { id, state }: StoredDocument): string | undefined {
  const value = subject === '_id' ? id : valueAt(state, [subject]);
  return typeof value === 'string' ? value : undefined;
}

export const filterOfSubject = (definition: RolesDefinition, subject: string): Filter => ({
  kind: 'eq',
  path: [definition.subject],
  value: subject,
});

function* grantedRoles(definitions: Definitions, reader: DocumentReader, subject: string): Generator<string> {
  const { roles } = definitions;
  if (roles === undefined) return;
  for (const documents of matching(reader, roles.collection, filterOfSubject(roles, subject)))
    for (const document of documents)
      if (!awaitsRemoval(reader, definitions, document)) yield* certainRoles(roles, document, subject);
}

/** As in a rule, a merge must not join one creator's subject with another's role (R1, R2). */
function certainRoles(definition: RolesDefinition, document: StoredDocument, subject: string): readonly string[] {
  const ofSubject = filterOfSubject(definition, subject);
  return namedRoles(definition, document).filter((role) => {
    const filter: Filter = { kind: 'and', filters: [ofSubject, filterOfRole(definition, role)] };
    return compileFilter({ kind: 'certain', filter })(document);
  });
}

/** A stored value that does not fit the field gives no role, just as the API does not show it. */
function namedRoles({ role, roleField }: RolesDefinition, { state }: StoredDocument): readonly string[] {
  const value = readStored(roleField, valueAt(state, [role]) ?? null);
  const items: readonly unknown[] = Array.isArray(value) ? value : [value];
  return items.filter((item): item is string => typeof item === 'string' && item !== '');
}

const filterOfRole = ({ role, roleField }: RolesDefinition, value: string): Filter => ({
  kind: hasItems(roleField) ? 'contains' : 'eq',
  path: queriedPath([role], roleField),
  value,
});
