/** The columns whose values may become the `_id`s of their rows. */

import { commandLimits, inferLimits } from '../../common/limits/commands.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { digitsOf } from '../client/exact-json.ts';
import { looseName } from '../client/fields.ts';
import { utf8Length } from '../formats/bytes.ts';

/** A column that may identify its rows, until two rows prove that it does not. */
export class IdCandidate {
  readonly key: string;
  readonly #ids = new Set<string>();
  /** Whether its name says so. Otherwise it is the first column, and must have texts. */
  readonly #isNamed: boolean;
  /** Whether all its texts are like `JFK`. Names and days differ in one file, but may come again in the next. */
  #hasOnlyCodes = true;

  constructor(key: string, isNamed: boolean) {
    this.key = key;
    this.#isNamed = isNamed;
  }

  get isLikely(): boolean {
    return this.#hasOnlyCodes && (this.#isNamed || this.#ids.size >= inferLimits.unnamedIds);
  }

  /** @returns whether it still may */
  see(value: unknown): boolean {
    const isText = typeof value === 'string';
    if (!isText && !this.#isNamed) return false;
    const id = isText || Number.isSafeInteger(value) ? String(value) : digitsOf(value);
    if (id === undefined || id === '' || utf8Length(id) > documentLimits.idBytes) return false;
    if (this.#ids.size >= commandLimits.importIdsKept || this.#ids.has(id)) return false;
    this.#ids.add(id);
    this.#hasOnlyCodes &&= !/\s|^\d{4}-\d\d/.test(id);
    return true;
  }
}

export function idCandidates(keys: readonly string[]): readonly IdCandidate[] {
  // Any shell and any table takes these after --id.
  const isTypable = (key: string) => /^[\p{L}\p{N}][\p{L}\p{M}\p{N}_ -]*$/u.test(key);
  const [first = ''] = keys;
  const named = keys.find((key) => /^(?:id|uuid|guid)$/.test(looseName(key)));
  const isFirstNamed = /(?:^|[\s_-])(?:id|key|code|sku)$/i.test(first) || /[a-z](?:Id|ID)$/.test(first);
  return [
    ...(named === undefined ? [] : [new IdCandidate(named, true)]),
    ...(first === named ? [] : [new IdCandidate(first, isFirstNamed)]),
  ].filter(({ key }) => isTypable(key) && !keys.includes('_id'));
}
