/** A43. Asks a server what it shows to whom. Earlier releases tell only their rules, in words. */
import { type GraphQLSchema, isObjectType } from 'graphql';
import * as z from 'zod';
import type { ExposedRule, Exposure } from '../../access/exposure.ts';
import { type Formula, fact, grantedTo, nobody, or } from '../../access/formulas.ts';
import { otherName } from '../../definitions/names.ts';
import { isRecord, RefusedError, type Server, UnusableServerError } from '../client/server.ts';

const ruleType = z.object({
  action: z.string(),
  field: z.string().nullable(),
  users: z.string(),
  conditions: z.array(z.string()),
});
const wordsType = z.object({
  collections: z.array(z.object({ name: z.string().nullable(), rules: z.array(ruleType) })),
});
const exposureType = z.object({ exposure: z.custom<Exposure>(isRecord) });

type RuleInWords = z.infer<typeof ruleType>;

/** Undefined if the server does not tell its rules: it is of an early release, or the secret is missing. */
export async function deployedExposure(
  server: Server,
  schema: GraphQLSchema,
  warn: (message: string) => void,
): Promise<Exposure | undefined> {
  try {
    if (builtInField(schema, 'AccessRules', 'exposure') === undefined) return await exposureInWords(server, schema);
    return exposureType.parse(await accessRules(server, 'exposure')).exposure;
  } catch (error) {
    if (!(error instanceof RefusedError || error instanceof UnusableServerError)) throw error;
    const remedy = 'set ADMIN_SECRET, or upgrade the server with its present definitions first';
    warn(`access rules were not compared, so this deploy may show more than before (${error.message}): ${remedy}`);
    return undefined;
  }
}

async function accessRules(server: Server, selection: string): Promise<unknown> {
  const { replica } = await server.ask(`{ replica { accessRules { ${selection} } } }`, {});
  return isRecord(replica) ? replica.accessRules : undefined;
}

/** The name of a built-in field, which yields to the app's names. Undefined if the server's release lacks the field. */
function builtInField(schema: GraphQLSchema, typeName: string, field: string): string | undefined {
  const type = schema.getType(otherName('builtIn', typeName)) ?? schema.getType(typeName);
  const fields = isObjectType(type) ? type.getFields() : {};
  return [otherName('builtIn', field), field].find((name) => name in fields);
}

async function exposureInWords(server: Server, schema: GraphQLSchema): Promise<Exposure> {
  const selection = 'collections { name rules { action field users conditions } }';
  const { collections } = wordsType.parse(await accessRules(server, selection));
  const statusField = builtInField(schema, 'Query', 'historyStatus');
  const history = statusField ? await server.ask(`{ status: ${statusField} { days } }`, {}) : undefined;
  return {
    collections: collections.map(({ name, rules }) => ({ name, rules: joined(rules) })),
    sinks: null,
    historyDays: isRecord(history?.status) ? Number(history.status.days) : 0,
    readsDefaults: false,
    recorded: [],
  };
}

/** Joins the alternatives of each action. */
function joined(rules: readonly RuleInWords[]): readonly ExposedRule[] {
  const byPlace = new Map<string, Omit<ExposedRule, 'formula'> & { readonly alternatives: Formula[] }>();
  for (const rule of rules) {
    const place = `${rule.action} ${rule.field ?? ''}`;
    const list = byPlace.get(place) ?? { action: rule.action, field: rule.field, alternatives: [] };
    list.alternatives.push(formulaOf(rule));
    byPlace.set(place, list);
  }
  return Array.from(byPlace.values(), ({ action, field, alternatives }) => ({
    action,
    field,
    formula: or(alternatives),
  }));
}

function formulaOf({ users, conditions }: RuleInWords): Formula {
  const facts = conditions.map(fact);
  if (users === 'nobody') return nobody;
  if (users === 'anyone') return grantedTo({ to: 'anyone' }, facts);
  if (users === 'signed in') return grantedTo({ to: 'signedIn' }, facts);
  return grantedTo({ to: 'roles', roles: users.slice('role '.length).split(' or ') }, facts);
}
