/**
 * The key by which subscriptions are shared.
 *
 * Subscriptions are equal if they have the same query, operation, variables and rights, and agree on whether they want
 * tokens. The token from which a subscriber resumes does not matter: it only says where its events start.
 *
 * A8. Users with other rights share a topic only while they see the same, and a user never shares one with an admin who
 * acts as that user.
 */

import { randomUUID } from 'node:crypto';
import { type FieldNode, type FragmentDefinitionNode, Kind, type OperationDefinitionNode, visit } from 'graphql';
import type { Rights } from '../../access/rights.ts';
import { shortHash } from '../../access/text.ts';
import { memoized } from '../../common/memoized.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { isTokenAsked } from '../operation/causality.ts';
import { fragmentsOf } from '../operation/fragments.ts';
import type { Operation } from '../operation/operation-cache.ts';
import { actsAsAdmin, asksForIdentities, localCollectionsOf, type OperationRequest } from '../operation/request.ts';
import { usedNamesOf } from '../operation/used-names.ts';

/** A resolver that reads the context of plugins may depend on anything in its request. */
const readsPlugins = (operation: Operation, request: OperationRequest): boolean =>
  operation.runsCustomResolvers && request.ofPlugins !== undefined;

/** Whether its result may depend on roles and claims that no rule reads. */
export const readsPrincipal = ({ runsCustomResolvers, definition, document }: Operation): boolean =>
  runsCustomResolvers || (definition.operation === 'query' && usedNamesOf(document).fieldNames.has('viewer'));

/** What a subscription shares with others. */
export interface SharingKeys {
  /** The length of its query and variables. */
  readonly characters: number;
  /** Equal for readers who share a topic without a test. */
  readonly topic: string;
  /** Equal for subscriptions that may share the execution of an event; undefined if only a topic shares it. */
  readonly execution: string | undefined;
  /** Whether readers with an equal `execution` may also share a topic. */
  readonly isJoinable: boolean;
}

/** @param rights the rights of the subscriber */
export function sharingKeys(operation: Operation, request: OperationRequest, rights: Rights): SharingKeys {
  const text = askedText(operation, request, rights);
  const asked = `${queryHashOf(operation, request.query)}${text.length > longestUnhashed ? shortHash(text) : text}`;
  const person = personOf(operation, request, rights);
  const isExecutedAlone =
    rights.isUnlimited || request.principal.viewed || operation.runsForEachToken || readsPlugins(operation, request);
  return {
    characters: request.query.length + text.length,
    topic: asked + rights.key + (person === undefined ? '' : ` ${shortHash(canonicalJson(person))}`),
    execution: isExecutedAlone ? undefined : asked + hiddenBy(rights),
    isJoinable: !isExecutedAlone && person === undefined && operation.definition.operation === 'subscription',
  };
}

/** A shorter text costs less to keep than to hash. */
const longestUnhashed = 128;

const queryHashes = new WeakMap<Operation, string>();

/** @param query the text of the operation */
function queryHashOf(operation: Operation, query: string): string {
  return queryHashes.getOrInsertComputed(operation, () => shortHash(query));
}

/** What tells readers with equal rights apart; undefined if nothing does. */
function personOf(operation: Operation, request: OperationRequest, rights: Rights): unknown {
  const { principal } = request;
  // No access token tells two visitors apart, and a custom resolver's one-time code must not reach both.
  const isVisitor = principal.subject === undefined && !rights.isUnlimited;
  if ((isVisitor && operation.runsForEachToken) || readsPlugins(operation, request)) return randomUUID();
  if (readsPrincipal(operation)) return principal;
  // A field of the app may have one of these names too. Then less is shared, which is safe.
  const { fieldNames } = usedNamesOf(operation.document);
  // The URL of an attachment is signed for one principal, and `history` and `writes` list the reader's own writes.
  const isForUser = !rights.isUnlimited && (fieldNames.has('url') || fieldNames.has('history'));
  const isPersonal = isForUser || fieldNames.has('writes');
  return isPersonal ? (principal.subject ?? null) : undefined;
}

/** Only hidden fields show in an execution without a recorded read. */
const hiddenBy = memoized((rights: Rights) =>
  shortHash(JSON.stringify(rights.defined.map((name) => rights.hidden(name)))),
);

function askedText(operation: Operation, request: OperationRequest, rights: Rights): string {
  const { operationName, variables, principal } = request;
  const shared: Record<string, unknown> = { ...variables };
  const token = tokenVariableOf(operation).name;
  if (token !== undefined) delete shared[token];
  return canonicalJson([
    actsAsAdmin(request, rights),
    principal.viewed !== undefined,
    isTokenAsked(request),
    asksForIdentities(request),
    localCollectionsOf(request) ?? null,
    operationName ?? null,
    shared,
  ]);
}

/** Whether a client can send this operation again with the token of an event. */
export const takesToken = ({ definition }: Operation): boolean => variableOf(definition) !== undefined;

/** The token with which the subscriber resumes, unchecked. Undefined if only the resolver can tell. */
export function resumedToken(operation: Operation, request: OperationRequest): { readonly after?: string } | undefined {
  const { name } = tokenVariableOf(operation);
  if (name === undefined) return usedNamesOf(operation.document).argumentNames.has('after') ? undefined : {};
  const after = request.variables?.[name] ?? undefined;
  if (after === undefined) return {};
  return typeof after === 'string' ? { after } : undefined;
}

/** The variable that is used only as the root field's `after`. */
const tokenVariableOf = memoized(({ definition, document }: Operation): { readonly name?: string } => {
  const name = variableOf(definition);
  return name !== undefined && usesOf(name, [definition, ...fragmentsOf(document).values()]) === 1 ? { name } : {};
});

function variableOf({ operation, selectionSet }: OperationDefinitionNode): string | undefined {
  // In a query, `after` is a cursor.
  if (operation !== 'subscription') return undefined;
  const [field] = selectionSet.selections.filter((selection): selection is FieldNode => selection.kind === Kind.FIELD);
  const value = field?.arguments?.find((argument) => argument.name.value === 'after')?.value;
  return value?.kind === Kind.VARIABLE ? value.name.value : undefined;
}

function usesOf(name: string, nodes: readonly (OperationDefinitionNode | FragmentDefinitionNode)[]): number {
  let uses = 0;
  for (const node of nodes) {
    visit(node, {
      // The definition of a variable is not a use of it.
      VariableDefinition: () => false,
      Variable: (variable) => {
        if (variable.name.value === name) uses += 1;
      },
    });
  }
  return uses;
}
