/**
 * Takes the secrets (L81) out of the results of `sync`, so that the rest can be compressed. Rows are JSON, whose
 * names no alias can change. Whatever this file does not understand counts as a secret.
 */
import { type FieldNode, Kind, type SelectionSetNode, valueFromASTUntyped } from 'graphql';
import { gap } from '../../common/bulk-format.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Prepared } from '../operation/request.ts';
import { isPartGap, type SharedPart } from './part-gaps.ts';
import { type Guarded, hasCredential, type Secrets } from './secrets.ts';

export interface SplitResult {
  /** JSON, with a gap for each secret. */
  readonly open: string;
  readonly secrets: readonly string[];
}

/** Returns the JSON of a value, with gaps. */
type Write = (value: unknown) => string;

const fieldsIn = (set: SelectionSetNode | undefined): FieldNode[] =>
  set?.selections.filter((selection) => selection.kind === Kind.FIELD) ?? [];

/** Source: RFC 6901, section 4. */
const keysIn = (pointer: unknown): string[] =>
  typeof pointer === 'string' ? pointer.split('/').map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~')) : [];

const nothingGuarded: Guarded = { names: new Set(), mayHoldFiles: false };

export class SyncSecrets {
  readonly #secrets: Secrets;
  readonly #fieldsByAlias: ReadonlyMap<string, string>;
  readonly #guardedByScope = new Map<unknown, Guarded>();
  /** If a filter or an order names a guarded field, then keys, cursors and tokens may hold its values. */
  readonly #isGuardedAsked: boolean;
  #found: string[] = [];

  /** @returns undefined unless the operation is `sync`, and runs no code of the app */
  static of(prepared: Prepared, secrets: Secrets): SyncSecrets | undefined {
    const { definition, runsCustomResolvers } = prepared.operation;
    const [root, ...others] = definition.selectionSet.selections;
    if (runsCustomResolvers || others.length > 0 || root?.kind !== Kind.FIELD) return undefined;
    const argument = root.arguments?.find(({ name }) => name.value === 'scopes');
    if (root.name.value !== 'sync' || argument === undefined) return undefined;
    const scopes = valueFromASTUntyped(argument.value, prepared.request.variables);
    return Array.isArray(scopes) ? new SyncSecrets(prepared, secrets, root, scopes) : undefined;
  }

  private constructor(prepared: Prepared, secrets: Secrets, root: FieldNode, scopes: readonly unknown[]) {
    this.#secrets = secrets;
    this.#isGuardedAsked = secrets.mayBeAskedBy(prepared);
    const fields = fieldsIn(root.selectionSet);
    this.#fieldsByAlias = new Map(fields.map(({ alias, name }) => [(alias ?? name).value, name.value]));
    for (const { key, collection } of scopes.filter(isRecord))
      this.#guardedByScope.set(key, secrets.guardedIn(collection));
  }

  /** The fields that are secrets in a shared part. */
  guardedIn({ scope }: SharedPart): Guarded {
    return scope === undefined ? nothingGuarded : this.#guardedAt(scope);
  }

  /** Like `split`, for the value that `split` has left as a gap. */
  splitPart(part: SharedPart): SplitResult {
    const guarded = this.guardedIn(part);
    const { value, json } = part.shared;
    if (guarded.names.size === 0 && !hasCredential(json)) return { open: json, secrets: [] };
    this.#found = [];
    return { open: this.#rows(value, guarded), secrets: this.#found };
  }

  split(json: string): SplitResult {
    if (this.#secrets.guarded.names.size === 0 && !hasCredential(json)) return { open: json, secrets: [] };
    this.#found = [];
    const open = this.#object(JSON.parse(json), (value, key) => {
      if (key === 'data') return this.#object(value, (event) => this.#event(event));
      return key === 'extensions' ? this.#other(value) : this.#secret(value);
    });
    return { open, secrets: this.#found };
  }

  #guardedAt(scope: unknown): Guarded {
    return this.#guardedByScope.get(scope) ?? this.#secrets.guarded;
  }

  #event(event: unknown): string {
    return this.#object(event, (value, alias) => {
      const field = this.#fieldsByAlias.get(alias);
      if (field === 'changes') return this.#list(value, (change) => this.#change(change));
      // The manifest names guarded fields, but has no document's values.
      if (field === 'manifest') return this.#without(new Set(), value);
      return field === undefined ? this.#secret(value) : this.#other(value);
    });
  }

  #change(change: unknown): string {
    const scope = isRecord(change) ? change.scope : undefined;
    const guarded = this.#guardedAt(scope);
    return this.#object(change, (value, key) => {
      // A row's digest would confirm a guess of its guarded values.
      if ((key === 'dropped' || key === 'kept') && guarded.names.size > 0) return this.#secret(value);
      if (key === 'removed') return this.#without(guarded.names, value);
      if (key !== 'rows' && key !== 'patches') return this.#other(value);
      return isPartGap(value) ? JSON.stringify(value) : this.#rows(value, guarded);
    });
  }

  #rows(rows: unknown, guarded: Guarded): string {
    if (guarded.names.size === 0) return this.#without(guarded.names, rows);
    return this.#list(rows, (row) => this.#row(row, guarded));
  }

  #row(row: unknown, { names, mayHoldFiles }: Guarded): string {
    return this.#object(row, (value, key) => {
      if (key === 'patch') return this.#list(value, (step) => this.#step(step, names));
      if (key === 'conflicts') return this.#list(value, (conflict) => this.#conflict(conflict, names));
      const isOpen = key === 'value' || key === '_id' || (key === 'attachments' && !mayHoldFiles);
      return isOpen ? this.#without(names, value) : this.#secret(value);
    });
  }

  #step(step: unknown, names: Guarded['names']): string {
    const isOpen = isRecord(step) && ![step.path, step.from].flatMap(keysIn).some((key) => names.has(key));
    return isOpen ? this.#object(step, (value) => this.#without(names, value)) : this.#secret(step);
  }

  #conflict(conflict: unknown, names: Guarded['names']): string {
    const path = isRecord(conflict) ? conflict.path : undefined;
    // Other keypaths have escapes, which may hide a name.
    const isOpen = typeof path === 'string' && /^[\w.]+$/.test(path) && !path.split('.').some((key) => names.has(key));
    return isOpen ? this.#without(names, conflict) : this.#secret(conflict);
  }

  #other(value: unknown): string {
    return this.#isGuardedAsked ? this.#secret(value) : this.#without(this.#secrets.guarded.names, value);
  }

  /** Leaves out credentials, and the members with these names at any depth. */
  #without(names: Guarded['names'], value: unknown): string {
    const isContainer = typeof value === 'object' && value !== null;
    if (!isContainer || names.size === 0) {
      const json = JSON.stringify(value);
      if (!hasCredential(json)) return json;
    }
    if (Array.isArray(value)) return this.#list(value, (item) => this.#without(names, item));
    return this.#object(value, (member, key) => (names.has(key) ? this.#secret(member) : this.#without(names, member)));
  }

  #list(value: unknown, write: Write): string {
    return Array.isArray(value) ? `[${value.map(write).join()}]` : this.#secret(value);
  }

  #object(value: unknown, write: (member: unknown, key: string) => string): string {
    if (!isRecord(value) || Object.keys(value).some(hasCredential)) return this.#secret(value);
    const members = Object.entries(value).map(([key, member]) => `${JSON.stringify(key)}:${write(member, key)}`);
    return `{${members.join()}}`;
  }

  #secret(value: unknown): string {
    this.#found.push(JSON.stringify(value));
    return gap;
  }
}
