/** What the admin tries as a user, and what the server's answer means. */
import type { ShownDefinition, ShownField } from '../../../definitions/shown-types.ts';
import type { ViewedUser } from '../api/api.tsx';
import type { Answer, Api } from '../api/client.ts';
import { tryCreate, tryRead, tryRemove, tryUpdate } from './operations.ts';
import { objectIn } from './principal.ts';

export const actions = ['read', 'create', 'update', 'remove', 'graphql'] as const;
export const changes = ['set', 'increment', 'add', 'discard', 'remove'] as const;

/** The fields of the form. The URL has them under these names. */
export const emptyTrial = {
  action: 'read',
  collection: '',
  id: '',
  /** Of a new document, as JSON. */
  fields: '',
  change: 'set',
  field: '',
  value: '',
  query: '',
  variables: '',
};

export type Trial = Readonly<typeof emptyTrial>;

export const trialIn = (parameters: URLSearchParams): Trial => {
  const given = Object.keys(emptyTrial).flatMap((name) => (parameters.has(name) ? [[name, parameters.get(name)]] : []));
  const trial: Trial = { ...emptyTrial, ...Object.fromEntries(given) };
  return actions.some((action) => action === trial.action) ? trial : { ...trial, action: 'read' };
};

/** An entry of `extensions.access`. */
export interface Decision {
  readonly collection: string;
  readonly id?: string;
  readonly action: string;
  readonly field?: string;
  readonly allowed: boolean;
  readonly reason: string;
  readonly rules: readonly RuleOutcome[];
}

export interface RuleOutcome {
  readonly rule: string;
  readonly text?: string;
  readonly failed?: string;
  readonly roles?: readonly string[];
  readonly mutations?: readonly string[];
  readonly fields?: readonly string[];
  readonly operation?: string;
  readonly needs?: string;
  readonly missingClaims?: readonly string[];
  readonly unsettled?: { readonly collection: string; readonly id: string; readonly kind: string };
}

export interface Outcome {
  readonly trial: Trial;
  readonly user: ViewedUser;
  /** `failed`: for another reason than a rule. `missing`: there is no such document. */
  readonly kind: 'allowed' | 'partly' | 'refused' | 'failed' | 'missing';
  readonly decisions: readonly Decision[];
  /** The response as the user would get it. */
  readonly response: Pick<Answer<unknown>, 'data' | 'errors'>;
}

/** What keeps the form from being sent, by its fields. */
export function problemsIn({ action, collection, id, fields, change, field, value, query, variables }: Trial) {
  const unless = (isFine: boolean, problem: string) => (isFine ? undefined : problem);
  const isObject = (text: string) => objectIn(text) !== undefined;
  const isUpdate = action === 'update';
  return {
    collection: unless(action === 'graphql' || collection !== '', 'Choose a collection.'),
    id: unless(action === 'graphql' || action === 'create' || id !== '', 'Choose a document.'),
    fields: unless(action !== 'create' || isObject(fields), 'Write a JSON object.'),
    field: unless(!isUpdate || field !== '', 'Choose a field.'),
    value: unless(!isUpdate || change !== 'increment' || Number.isFinite(Number(value)), 'Write a number.'),
    query: unless(action !== 'graphql' || query.trim() !== '', 'Write a query or a mutation.'),
    variables: unless(action !== 'graphql' || isObject(variables), 'Write a JSON object.'),
  };
}

export type Problems = Partial<ReturnType<typeof problemsIn>>;

/** A new document with the fields that it must be given. */
export function skeletonOf(definition: ShownDefinition | null | undefined): string {
  const needed = Object.entries(definition?.fields ?? {}).filter(
    ([, field]) => field.required && field.default === undefined && field.serverValue === undefined,
  );
  const blankOf = (field: ShownField) => field.values?.[0] ?? (isText(field) ? '' : null);
  return JSON.stringify(Object.fromEntries(needed.map(([key, field]) => [key, blankOf(field)])), undefined, 2);
}

const isText = (field: ShownField | undefined): boolean =>
  ['string', 'id', 'reference', 'enumeration'].includes(field?.kind ?? '');

/** The text as it is if the field takes text, or if it is no JSON. */
function valueIn(text: string, field: ShownField | undefined): unknown {
  if (isText(field)) return text;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function updateOf({ change, field: path, value }: Trial, definition: ShownDefinition | null | undefined): object {
  const field = definition?.fields[path];
  if (change === 'remove') return { remove: { path } };
  if (change === 'increment') return { increment: { path, by: Number(value || 1) } };
  return { [change]: { path, value: change === 'set' ? valueIn(value, field) : [valueIn(value, field?.of)] } };
}

/** @param trial has no problems @throws {RequestError} there is no answer */
export async function attempt(
  api: Api,
  trial: Trial,
  user: ViewedUser,
  definition: ShownDefinition | null | undefined,
): Promise<Outcome> {
  const { action, collection, id } = trial;
  const send: Api['send'] = (operation, variables) =>
    api.send(operation, variables, { extensions: { viewAs: user, dryRun: true, causality: false } });
  const outcomeOf = <Result>({ data, errors, extensions }: Answer<Result>, isDone = (_: Result) => true): Outcome => {
    // The server sends this shape.
    const decisions = (extensions?.access ?? []) as readonly Decision[];
    // The forms' own operations are not shown, so places in them would say nothing.
    const shown = action === 'graphql' ? errors : errors?.map(({ message, extensions }) => ({ message, extensions }));
    const response = { ...(shown && { errors: shown }), ...(data !== undefined && { data }) };
    return { trial, user, decisions, response, kind: kindOf(decisions, errors, data != null && isDone(data)) };
  };
  if (action === 'read') return outcomeOf(await send(tryRead, { collection, id }), ({ document }) => document !== null);
  if (action === 'remove')
    return outcomeOf(await send(tryRemove, { collection, id }), ({ remove }) => remove.ids.length > 0);
  if (action === 'update')
    return outcomeOf(await send(tryUpdate, { collection, id, operations: [updateOf(trial, definition)] }));
  if (action === 'create') {
    const fields = { ...objectIn(trial.fields), ...(id !== '' && { _id: id }) };
    return outcomeOf(await send(tryCreate, { collection, fields }));
  }
  return outcomeOf(await send({ text: trial.query }, objectIn(trial.variables)));
}

function kindOf(decisions: readonly Decision[], errors: Answer<unknown>['errors'], isDone: boolean): Outcome['kind'] {
  const refusals = decisions.filter(({ allowed }) => !allowed);
  if (isDone && errors === undefined) {
    if (refusals.length === 0) return 'allowed';
    return refusals.length === decisions.length ? 'refused' : 'partly';
  }
  const code = errors?.[0]?.extensions?.code;
  // A field that one document does not show stops nothing.
  const isStopped = refusals.some(({ action, field, id }) => action !== 'read' || !field || id === undefined);
  if (isStopped || code === 'FORBIDDEN' || code === 'UNAUTHENTICATED') return 'refused';
  return errors === undefined ? 'missing' : 'failed';
}
