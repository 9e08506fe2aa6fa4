/**
 * Reads the rules of Amplify's `@auth`. A rule that Tideline cannot express is reported, and grants nothing.
 * https://docs.amplify.aws/gen1/javascript/build-a-backend/graphqlapi/customize-authorization-rules/
 */
import { type ASTNode, type ConstValueNode, Kind, print, valueFromASTUntyped } from 'graphql';
import { isRecord } from '../../../common/is-record.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import { type Action, actions, type Report } from './plan.ts';
import { type Directive, type SchemaType, textsIn } from './schema.ts';

export type Who =
  | { readonly kind: 'public' | 'private' }
  | { readonly kind: 'groups'; readonly groups: readonly string[] }
  /** `key` is the attribute that names the user, or their group. */
  | { readonly kind: 'owner' | 'groupField'; readonly key: string; readonly claim: string };

export interface AuthRule {
  readonly who: Who;
  readonly actions: readonly Action[];
  readonly node: ASTNode;
}

type Members = Readonly<Record<string, unknown>>;

const groupsClaim = 'cognito:groups';
const claimsInAccessToken: ReadonlyMap<unknown, string> = new Map([
  // Amplify accepts `sub` alone for this pair, and the import shortens stored owners to it.
  ['sub::username', 'sub'],
  // Only an ID token has the prefix.
  ['cognito:username', 'username'],
]);
const knownMembers = 'allow provider operations ownerField identityClaim groups groupsField groupClaim'.split(' ');

/** @param subject such as `Post.title` */
export function rulesIn(directive: Directive, model: SchemaType, subject: string, report: Report): readonly AuthRule[] {
  const given = directive.node.arguments?.find(({ name }) => name.value === 'rules')?.value;
  if (directive.name !== 'auth' || given === undefined) {
    report.leftOut.add(directive.node, `@${directive.name} of ${subject} is not translated, and grants nothing.`);
    return [];
  }
  const nodes: readonly ConstValueNode[] = given.kind === Kind.LIST ? given.values : [given];
  return nodes.flatMap((node): AuthRule | [] => {
    const members = valueFromASTUntyped(node);
    const leaveOut = (text: string) => report.leftOut.add(node, `${subject}: ${print(node)} ${text}.`);
    const who = isRecord(members) ? whoIn(members, model) : 'it is no rule';
    if (typeof who !== 'string' && isRecord(members)) return { who, actions: actionsIn(members, leaveOut), node };
    leaveOut(`grants nothing: ${who}`);
    return [];
  });
}

export const isSame = (one: Who, other: Who): boolean => JSON.stringify(one) === JSON.stringify(other);

/**
 * A join table gets the rules of two models. If both have one for a role, the later replaces the earlier. Each
 * group is a role. Across files the order is unknown, so such a role keeps only what both rules grant.
 * Source: `setRole` in accesscontrol/acm.ts of Amplify's auth transformer.
 */
export function withoutReplaced(rules: readonly AuthRule[]): readonly AuthRule[] {
  return rules.flatMap((rule, at) => {
    const ofRoles = rolesIn(rule.who).map((who) => {
      const rivals = rules.filter(
        (other, place) =>
          (place > at || other.node.loc?.source !== rule.node.loc?.source) &&
          rolesIn(other.who).some((role) => isSame(role, who)),
      );
      const actions = rule.actions.filter((action) => rivals.every((other) => other.actions.includes(action)));
      return { ...rule, who, actions };
    });
    return ofRoles.every(({ actions }) => actions.length === rule.actions.length) ? rule : ofRoles;
  });
}

const rolesIn = (who: Who): readonly Who[] =>
  who.kind === 'groups' ? who.groups.map((group) => ({ kind: 'groups', groups: [group] })) : [who];

/** @returns a text if the rule cannot be translated, which says why */
function whoIn(rule: Members, model: SchemaType): Who | string {
  const unknown = Object.keys(rule).find((name) => !knownMembers.includes(name));
  if (unknown !== undefined) return `${unknown} is not translated`;
  const { allow, provider } = rule;
  if (allow === 'custom') return 'its Lambda function must become a rule';
  if (provider !== undefined && provider !== (allow === 'public' ? 'apiKey' : 'userPools'))
    return `the schema does not say whom the provider ${String(provider)} admits`;
  // Amplify takes any rule with `groups` for a rule about these groups.
  if (allow !== 'groups' && rule.groups !== undefined) return 'only allow: groups can have groups';
  if (allow === 'public' || allow === 'private') return { kind: allow };
  if (allow === 'owner') return ownerIn(rule, model);
  return allow === 'groups' ? groupsIn(rule, model) : 'its strategy is unknown';
}

function ownerIn({ ownerField = 'owner', identityClaim = 'sub::username' }: Members, model: SchemaType): Who | string {
  if (!isName(ownerField) || !holdsText(model, ownerField, 1)) return 'its ownerField holds no text';
  const claim = claimsInAccessToken.get(identityClaim) ?? identityClaim;
  if (typeof claim !== 'string' || claim === '' || claim.includes('::')) return 'a rule cannot join several claims';
  return { kind: 'owner', key: ownerField, claim: /^https?:\/\//.test(claim) ? claim : formatKeypath([claim]) };
}

function groupsIn({ groups, groupsField, groupClaim = groupsClaim }: Members, model: SchemaType): Who | string {
  if (groupClaim !== groupsClaim) return `roles come from one claim, which is taken to be ${groupsClaim}`;
  if (groups !== undefined) {
    const names = textsIn(groups).filter((name) => name !== '');
    if (groupsField !== undefined) return 'it has both groups and groupsField';
    return names.length === 0 ? 'it names no group' : { kind: 'groups', groups: names };
  }
  const key = groupsField ?? 'groups';
  if (!isName(key) || !model.fields.has(key) || !holdsText(model, key, 0))
    return "a rule cannot compare a list of groups with the user's groups";
  return { kind: 'groupField', key, claim: formatKeypath([groupsClaim]) };
}

const isName = (name: unknown): name is string => typeof name === 'string' && /^(?!__)[A-Za-z_]\w*$/.test(name);

/** Amplify adds a missing field as a string. */
function holdsText(model: SchemaType, key: string, mostLists: number): boolean {
  const field = model.fields.get(key);
  return field === undefined || (/^(?:String|ID|AWSEmail|AWSPhone)$/.test(field.type) && field.lists <= mostLists);
}

function actionsIn({ operations }: Members, leaveOut: (text: string) => void): readonly Action[] {
  if (operations === undefined) return actions;
  const given = textsIn(operations);
  const mayRead = given.includes('read') || (given.includes('get') && given.includes('list'));
  const others = given.filter((name) => !['create', 'update', 'delete'].includes(name));
  if (!mayRead && others.length > 0) leaveOut(`grants no ${others.join(', ')}: read allows both get and list`);
  return actions.filter((action) => (action === 'read' ? mayRead : given.includes(operationOf(action))));
}

export const operationOf = (action: Action): string => (action === 'remove' ? 'delete' : action);
