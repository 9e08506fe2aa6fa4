/** Finds columns whose cells all spell booleans or lists, which an import converts once the field is defined. */

type Form = { readonly kind: 'boolean' } | { readonly kind: 'list'; readonly of: { readonly kind: 'int' | 'string' } };

/** As Notion, PostgreSQL and forms write them. */
const truthPairs = ['no yes', 'f t', 'n y', 'checked unchecked'];

/** PostgreSQL quotes an item that is empty or has a space or a mark. Its bare NULL fits no list. */
const item = String.raw`(?:(?!NULL[,}])[^\s{}",\\]+|"(?:[^"\\]|\\.)*")`;
const postgresArray = new RegExp(String.raw`^\{(?:${item}(?:,${item})*)?\}$`, 'is');
const severalItems = new RegExp(String.raw`^\{${item},`, 'is');
const integers = /^\{(?:(?:0|-?[1-9]\d{0,8})[,}])*\}?$/;

export class CellForms {
  /** The different cells, until there are too many for a boolean. */
  readonly #words = new Set<string>();
  #areArrays = true;
  #areIntegers = true;
  /** `{name}` alone may be a template or a GUID. */
  #hasSeveralItems = false;

  see(cell: string): void {
    if (this.#words.size <= 2) this.#words.add(cell.toLowerCase());
    this.#areArrays &&= postgresArray.test(cell);
    if (!this.#areArrays) return;
    this.#areIntegers &&= integers.test(cell);
    this.#hasSeveralItems ||= severalItems.test(cell);
  }

  /** Undefined if the cells have no such form. */
  get field(): Form | undefined {
    if (truthPairs.includes([...this.#words].sort().join(' ')) && this.#words.size === 2) return { kind: 'boolean' };
    if (!this.#areArrays || !this.#hasSeveralItems) return undefined;
    return { kind: 'list', of: { kind: this.#areIntegers ? 'int' : 'string' } };
  }
}
