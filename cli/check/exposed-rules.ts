/** Looks up the rules that a deploy has for one collection. */
import type { ExposedRule, Exposure } from '../../access/exposure.ts';
import { and, type Formula, nobody } from '../../access/formulas.ts';
import { isWithin, type Path, parseKeypath } from '../../replica/values/keypath.ts';

export class ExposedRules {
  readonly isDefined: boolean;
  readonly #rules: readonly ExposedRule[];

  /** @param collection null for `otherCollections`, whose rules also apply to a name without a definition */
  constructor({ collections }: Exposure, collection: string | null) {
    const own = collections.find(({ name }) => name === collection);
    const others = collections.find(({ name }) => name === null);
    this.isDefined = own !== undefined;
    this.#rules = (own ?? others)?.rules ?? [];
  }

  /** Undefined if the definition has no such rule. @param field null for whole documents */
  given(action: string, field: string | null = null): Formula | undefined {
    return this.#rules.find((rule) => rule.action === action && rule.field === field)?.formula;
  }

  whoMay(action: 'read' | 'create' | 'update' | 'remove'): Formula {
    return this.given(action) ?? nobody;
  }

  ofFields(action: 'read' | 'write'): readonly (ExposedRule & { readonly field: string; readonly path: Path })[] {
    return this.#rules.flatMap(({ field, ...rule }) =>
      field !== null && rule.action === action ? [{ ...rule, field, path: parseKeypath(field, 'field') }] : [],
    );
  }

  /** The rules of a field, and of the maps around it. */
  guardsOf(action: 'read' | 'write', path: Path): Formula {
    const around = this.ofFields(action).filter((rule) => isWithin(path, rule.path));
    return and(around.map(({ formula }) => formula));
  }

  readersOf(path: Path): Formula {
    return and([this.whoMay('read'), this.guardsOf('read', path)]);
  }
}
