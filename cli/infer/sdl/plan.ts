/** What `tideline infer` proposes for an SDL, before it becomes source text. */
import type { ASTNode } from 'graphql';

/** Whom a rule of access admits. */
export type Grantee =
  | { readonly to: 'anyone' | 'signedIn' }
  | { readonly to: 'roles'; readonly roles: readonly string[] }
  | {
      readonly to: 'matching';
      readonly field: string;
      readonly test: 'eq' | 'in' | 'contains';
      readonly claim: string;
    };

/** How a rule judges an update. Without it, the filter must match before and after. */
export type Judging =
  /** Only the document before the update must match. */
  | { readonly kind: 'before' }
  /** No update passes, so a field gets its value only when its document is created. */
  | { readonly kind: 'creation' }
  /** The field must have a value afterwards. */
  | { readonly kind: 'filled'; readonly field: string };

/** A rule of access. */
export type Grant = Grantee & { readonly judging?: Judging | undefined };

export const actions = ['read', 'create', 'update', 'remove'] as const;
export type Action = (typeof actions)[number];

export type ScalarKind =
  | ('string' | 'email' | 'url' | 'id' | 'boolean' | 'json')
  | ('int' | 'int64' | 'float' | 'decimal' | 'sequence' | 'date' | 'dateTime');

export type Shape =
  | { readonly kind: ScalarKind }
  | { readonly kind: 'enumeration'; readonly name: string; readonly values: readonly string[] }
  | { readonly kind: 'reference'; readonly to: string; readonly reverse?: string | undefined }
  | { readonly kind: 'list' | 'setOf'; readonly of: Shape }
  | { readonly kind: 'map'; readonly fields: PlannedFields };

export interface PlannedField {
  readonly shape: Shape;
  readonly was?: string | undefined;
  readonly description?: string | undefined;
  readonly required?: boolean | undefined;
  readonly default?: string | number | boolean | readonly [] | undefined;
  readonly setBy?: { readonly kind: 'creation' | 'write' } | { readonly kind: 'claim'; readonly claim: string };
  readonly read?: readonly Grant[] | undefined;
  readonly write?: readonly Grant[] | undefined;
}

export type PlannedFields = Map<string, PlannedField>;

export interface PlannedCollection {
  readonly name: string;
  readonly type: string;
  readonly plural: string | undefined;
  readonly fields: PlannedFields;
  readonly indexes: (readonly string[])[];
  readonly unique: (readonly string[])[];
  readonly access: Map<Action, readonly Grant[]>;
}

/** Sentences about places in the SDL. */
export class Notes {
  readonly #notes = new Map<string, { readonly file: string; readonly line: number }>();

  add({ loc }: ASTNode, text: string): void {
    const file = loc?.source.name ?? '';
    const line = loc?.startToken.line ?? 1;
    this.#notes.set(`${file}:${line}: ${text}`, { file, line });
  }

  /** In the order of the files' names and lines. */
  lines(): readonly string[] {
    return [...this.#notes]
      .sort(([, one], [, other]) => one.file.localeCompare(other.file) || one.line - other.line)
      .map(([text]) => text);
  }
}

/** What the user must know besides the definitions. */
export class Report {
  /** What the SDL has, and the proposal lacks. */
  readonly leftOut = new Notes();
  /** Guesses, and likely improvements. */
  readonly hints = new Notes();
  /** Such as `Post.excerpt`. */
  readonly resolvers = new Set<string>();
}

export interface Plan {
  readonly collections: readonly PlannedCollection[];
  readonly nextSteps: readonly string[];
}
