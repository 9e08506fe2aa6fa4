/** A guard is a directive of `typeDefs` to which the option `directives` gives a function. */
import type { GraphQLField, GraphQLObjectType } from 'graphql';
import type { Grantee } from '../definitions/rules.ts';
import type { Sharing } from '../resolvers/manifest.ts';

export interface Guard {
  readonly name: string;
  readonly args: Readonly<Record<string, unknown>>;
  /** Such as `Query.users`, or `User` if the directive stands on a type. */
  readonly owner: string;
}

interface Guarded {
  /** The directives that wrap the resolver, in the order in which a request meets them. */
  readonly guards: readonly Guard[];
  /** How a device would resolve the field without them. */
  readonly sharing: Sharing | undefined;
}

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    guarded?: Guarded | undefined;
  }
  interface GraphQLObjectTypeExtensions<_TSource, _TContext> {
    guards?: readonly Guard[] | undefined;
  }
}

export const guardsOfField = <Context>({ extensions }: GraphQLField<unknown, Context>): readonly Guard[] =>
  extensions.guarded?.guards ?? [];

/** Only the types of collections have them. */
export const guardsOfType = ({ extensions }: GraphQLObjectType): readonly Guard[] => extensions.guards ?? [];

export const guardInWords = ({ name, owner }: Guard): string => `@${name} of ${owner}`;

/** Only its function knows whom a guard admits. Its arguments give a hint: names among them are most likely roles. */
export const rolesNamedBy = ({ args }: Guard): readonly string[] =>
  Object.values(args)
    .flat()
    .filter((value) => typeof value === 'string')
    .filter((text) => /^[a-z][\w:.-]*$/i.test(text));

export const ruleOfRoles = (roles: readonly string[]): string =>
  roles.length === 0 ? 'signedIn' : `role(${roles.map((role) => `'${role}'`).join(', ')})`;

/** The text of the rule that most likely admits the same users. */
export const likelyRuleOf = (guard: Guard): string => ruleOfRoles(rolesNamedBy(guard));

/** Whether a rule most likely admits users whom the guard refuses. */
export const admitsMore = ({ to }: Grantee, guard: Guard): boolean =>
  to === 'anyone' || (to === 'signedIn' && rolesNamedBy(guard).length > 0);
