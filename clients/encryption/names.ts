/**
 * The names under which entries are stored.
 *
 * One hash would hide a name, but a read by prefix would then fetch the whole store. So a stored name begins with a
 * short keyed hash of each stem of the name. A stem ends two characters into a word, or after its space.
 */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { encryptionLimits } from '../../common/limits/encryption.ts';
import { utf8Of } from '../../common/utf8.ts';
import { textOfValue } from '../storage/value-text.ts';

/** These numbers belong to the format. Stems may collide, as a read compares the decrypted names. */
const stemDigits = 4;
const nameDigits = 32;
const mostStems = 48;

export const isHidden = (stored: string): boolean => /^~[0-9a-f]*\.[0-9a-f]{32}$/.test(stored);

function stemsOf(name: string): readonly string[] {
  const stems: string[] = [];
  let wordStart = 0;
  for (let end = 1; end <= name.length && stems.length < mostStems; end += 1) {
    if (name[end - 1] === ' ') wordStart = end;
    if (end === wordStart || end === wordStart + 2) stems.push(name.slice(0, end));
  }
  return stems;
}

export class Names {
  readonly #keyed: ReturnType<typeof hmac.create>;
  readonly #hashesByStem = new Map<string, string>();

  constructor(key: Uint8Array) {
    this.#keyed = hmac.create(sha256, key);
  }

  hide(name: string): string {
    return `${this.hidePrefix(name)}.${this.#hash('name', name).slice(0, nameDigits)}`;
  }

  /** The stored name of each entry with this prefix begins with the result. Some others do, too. */
  hidePrefix(prefix: string): string {
    if (this.#hashesByStem.size > encryptionLimits.cachedStems) this.#hashesByStem.clear();
    let hidden = '~';
    for (const stem of stemsOf(prefix)) {
      const hash = this.#hashesByStem.get(stem) ?? this.#hash('stem', stem).slice(0, stemDigits);
      this.#hashesByStem.set(stem, hash);
      hidden += hash;
    }
    return hidden;
  }

  #hash(kind: string, text: string): string {
    const message = utf8Of(textOfValue([kind, text]));
    return bytesToHex(this.#keyed.clone().update(message).digest());
  }
}
