/** The rights of one principal by the rules. Those in a collection are compiled when they are first asked for. */

import type { Definitions } from '../definitions/definitions.ts';
import { noRules } from '../definitions/rules.ts';
import { isSchemaless } from '../definitions/strict.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isSecretCollection, secretPrefix } from '../replica/values/collections.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import { CollectionRights } from './collection-rights.ts';
import { Decisions } from './decisions.ts';
import type { Hiding } from './hidden-dependents.ts';
import { everything } from './judgement.ts';
import type { Refusal } from './refusals.ts';
import type { Rights } from './rights.ts';
import type { MaskRule, RuleFilter } from './rule-filter.ts';
import type { Former, Holder, Judged } from './rule-list.ts';
import { shortHash, textOf } from './text.ts';
import { type UndefinedFields, undefinedFieldsOf } from './undefined-fields.ts';
import type { Referred } from './verdicts.ts';
import { differences, leavesSetBy, type Write, writesOf } from './writes.ts';

/** The part of rights that is the same for all principals. */
export interface Reach extends Pick<Rights, 'followsReferences' | 'defined' | 'waysBack' | 'retired'> {
  readonly hiding: Hiding;
}

export class RightsByRules implements Rights {
  readonly isUnlimited = false;
  readonly followsReferences: boolean;
  readonly defined: readonly string[];
  readonly waysBack: Rights['waysBack'];
  readonly retired: Rights['retired'];
  readonly decisions: Decisions | undefined;
  readonly #definitions: Definitions;
  readonly #fingerprint: string;
  readonly #holder: Holder;
  readonly #hiding: Hiding;
  /** By collection; those without a definition or a retired field share the name ''. */
  readonly #collections = new Map<string, CollectionRights>();
  #key: string | undefined;

  constructor(definitions: Definitions, fingerprint: string, holder: Holder, reach: Reach, isExplained = false) {
    this.decisions = isExplained ? new Decisions(definitions, (collection) => this.#in(collection)) : undefined;
    this.#definitions = definitions;
    this.#fingerprint = fingerprint;
    this.#holder = holder;
    this.#hiding = reach.hiding;
    this.followsReferences = reach.followsReferences;
    this.defined = reach.defined;
    this.waysBack = reach.waysBack;
    this.retired = reach.retired;
  }

  get key(): string {
    const sightIn = (name: string) => {
      const { visible, hidden, masks, history } = this.#in(name);
      // Tokens have this hash (A7), and those of earlier releases know neither masks nor rules for the history.
      return [visible, hidden, ...masks, ...(history ? [history] : [])];
    };
    this.#key ??= shortHash(textOf([this.#fingerprint, [...this.defined, ''].map(sightIn)]));
    return this.#key;
  }

  visible(collection: string): RuleFilter | undefined {
    const { visible } = this.#in(collection);
    return visible === everything ? undefined : visible;
  }

  history(collection: string): RuleFilter | undefined {
    return this.#in(collection).history;
  }

  hidden(collection: string): readonly Path[] {
    return this.#in(collection).hidden;
  }

  masks(collection: string): readonly MaskRule[] {
    return this.#in(collection).masks;
  }

  undefinedFields(collection: string): UndefinedFields | undefined {
    const definition = this.#definitions.get(collection);
    return definition && !isSchemaless(definition, this.#definitions.api) ? undefinedFieldsOf(definition) : undefined;
  }

  former(before: StoredDocument, written: () => readonly Path[], referred: Referred): Former {
    return this.#in(before.collection).former(before, written, referred);
  }

  checkUpsert(
    former: Former | undefined,
    after: StoredDocument,
    fields: ValueObject,
    referred: Referred,
    mutation?: string,
  ): void {
    let changed: readonly Write[] | undefined;
    const writes = () => {
      changed ??= differences(former?.document, after, fields);
      return changed;
    };
    this.#checkWrite({ former, document: after, writes, referred, mutation });
  }

  checkUpdate(
    former: Former,
    after: StoredDocument,
    operations: readonly UpdateOperation[],
    referred: Referred,
    mutation?: string,
  ): void {
    this.#in(after.collection).checkNotRetired(() => operations.flatMap(leavesSetBy));
    this.#checkWrite({ former, document: after, writes: () => writesOf(operations), referred, mutation });
  }

  checkRemove(before: StoredDocument, referred: Referred, mutation?: string): void {
    const judged = { document: before, writes: () => [], referred, mutation };
    this.#in(before.collection).checkRemove(judged);
    this.decisions?.wrote('remove', judged);
  }

  whyHidden(document: StoredDocument, referred: Referred, field?: Path): Refusal | undefined {
    const { collection } = document;
    const rights = this.#in(collection);
    return (
      rights.whyHidden(document, referred) ??
      (field && rights.whyFieldHidden(collection, field, { document, referred }))
    );
  }

  whyHiddenEverywhere(collection: string, field: Path): Refusal | undefined {
    return this.#in(collection).whyFieldHidden(collection, field);
  }

  #checkWrite(judged: Judged): void {
    this.#in(judged.document.collection).checkWrite(judged);
    this.decisions?.wrote(judged.former ? 'update' : 'create', judged);
  }

  #in(collection: string): CollectionRights {
    const definition = this.#definitions.get(collection);
    // The secrets of a removed plugin stay stored, and must not fall under the rules of other collections.
    const isSecret = isSecretCollection(collection);
    const sharedName = isSecret ? secretPrefix : '';
    const name = definition !== undefined || this.retired(collection).length > 0 ? collection : sharedName;
    let rights = this.#collections.get(name);
    if (rights === undefined) {
      const rules =
        definition === undefined && !isSecret ? this.#definitions.otherRules : (definition?.access ?? noRules);
      const retired = this.retired(collection).map(({ path }) => path);
      const unnamed = { retired, undefinedFields: this.undefinedFields(collection) };
      rights = new CollectionRights(definition, rules, this.#holder, unnamed, this.#hiding.get(collection));
      this.#collections.set(name, rights);
    }
    return rights;
  }
}
