/** What a deploy shows to whom, as JSON. `tideline check` compares the exposures of two deploys. */
import type { Definitions } from '../definitions/definitions.ts';
import { readsDefaults } from '../definitions/implied-defaults.ts';
import { type Shape, shapeOf } from '../definitions/losses.ts';
import { leavesOutIncomplete } from '../definitions/non-null.ts';
import type { Ruled } from '../definitions/rule-reach.ts';
import { noRules } from '../definitions/rules.ts';
import type { SinkDefinition } from '../definitions/sinks.ts';
import { isSchemaless } from '../definitions/strict.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { type Formula, formulaOfRules, grantedTo, nobody } from './formulas.ts';
import { type GuardedField, namesField } from './guarded-fields.ts';

export type ExposedRule = {
  readonly action: string;
  /** The stored keypath; null for a rule of whole documents. */
  readonly field: string | null;
  readonly formula: Formula;
};

export type ExposedSink = {
  readonly name: string;
  readonly collections: readonly string[];
  readonly before: boolean;
  readonly keptMilliseconds: number;
  /** Who may pull the events. */
  readonly readers: Formula;
  /** Null unless the events leave for a URL. A null role has the rights of the admin. */
  readonly webhook: { readonly role: string | null } | null;
};

export type Exposure = {
  /** The name of `otherCollections` is null. */
  readonly collections: readonly { readonly name: string | null; readonly rules: readonly ExposedRule[] }[];
  readonly sinks: readonly ExposedSink[];
  /** 0 without a history. */
  readonly historyDays: number;
  /** Whether a document that lacks a required field reads its default, also in rules. */
  readonly readsDefaults: boolean;
  /** Whether typed reads and the app's own code miss incomplete documents. Release 0.4.0 does not tell. */
  readonly leavesOutIncomplete?: boolean;
  /** By the names of the defined collections. Release 0.4.0 does not tell. */
  readonly shapes?: Readonly<Record<string, Shape>>;
  /** The defined collections that are not schemaless. Release 0.4.0 has none, and does not tell. */
  readonly hidesUndefinedFields?: readonly string[];
  /** The guarded fields that the site remembers. */
  readonly recorded: readonly { readonly collection: string; readonly field: string; readonly isRetired: boolean }[];
};

export const exposureOf = (definitions: Definitions, recorded: readonly GuardedField[]): Exposure => ({
  collections: [
    ...definitions.collections.map((definition) => ({ name: definition.name, rules: exposedRules(definition) })),
    { name: null, rules: exposedRules({ access: definitions.otherRules }) },
  ],
  sinks: (definitions.sinks ?? []).map(exposedSink),
  historyDays: definitions.history?.days ?? 0,
  readsDefaults: readsDefaults(definitions),
  leavesOutIncomplete: leavesOutIncomplete(definitions),
  shapes: Object.fromEntries(definitions.collections.map((definition) => [definition.name, shapeOf(definition)])),
  hidesUndefinedFields: definitions.collections.flatMap((one) => (isSchemaless(one, definitions.api) ? [] : one.name)),
  recorded: recorded.map(({ collection, path }) => ({
    collection,
    field: formatKeypath(path),
    isRetired: !namesField(definitions, collection, path),
  })),
});

function exposedRules({ access = noRules, fieldRules = [] }: Ruled): readonly ExposedRule[] {
  const actions = ['read', 'create', 'update', 'remove', 'history'] as const;
  const lists = [
    ...actions.map((action) => ({ action, field: null, rules: access[action] })),
    ...fieldRules.flatMap(({ path, read, write }) => [
      { action: 'read', field: formatKeypath(path), rules: read },
      { action: 'write', field: formatKeypath(path), rules: write },
    ]),
  ];
  return lists.flatMap(({ action, field, rules }) =>
    rules ? [{ action, field, formula: formulaOfRules(rules) }] : [],
  );
}

const exposedSink = ({
  name,
  collections,
  before,
  keptMilliseconds,
  read,
  role,
  target,
}: SinkDefinition): ExposedSink => ({
  name,
  collections,
  before,
  keptMilliseconds,
  readers: read ? grantedTo(read) : nobody,
  webhook: target?.kind === 'webhook' ? { role: role ?? null } : null,
});
