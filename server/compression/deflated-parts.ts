/**
 * The DEFLATE blocks of a part that several responses share. They are compressed once for all responses in which the
 * same part precedes it.
 */
import { constants, deflateRawSync } from 'node:zlib';
import { dictionaryBytes, nextDictionary } from '../../common/bulk-format.ts';
import { memoized } from '../../common/memoized.ts';
import type { SharedJson } from '../../resolvers/sync/shared-json.ts';
import type { SharedPart } from './part-gaps.ts';
import type { Guarded } from './secrets.ts';
import type { SyncSecrets } from './sync-secrets.ts';

/** The part before another one in a response. */
export interface Preceding {
  readonly part: OpenPart;
  /** The bytes of the response's own text between the two. */
  readonly distance: number;
}

/** No UTF-8 has this byte, so no block refers to the text for which it stands. */
const filler = 0xff;

/** Colleagues differ in the length of their keys, or in the rows before. */
const mostVariants = 4;

let parts = 0;

/** A part without its secrets. */
export class OpenPart {
  readonly text: Buffer;
  readonly secrets: readonly string[];
  readonly #number = ++parts;
  readonly #blocks = new Map<string, Buffer>();

  constructor(part: SharedPart, finder: SyncSecrets) {
    const { open, secrets } = finder.splitPart(part);
    this.text = Buffer.from(open);
    this.secrets = secrets;
  }

  blocksAfter(preceding: Preceding | undefined): Buffer {
    const near = preceding && preceding.distance < dictionaryBytes ? preceding : undefined;
    const name = near ? `${near.part.#number} ${near.distance}` : '';
    const known = this.#blocks.get(name);
    if (known !== undefined) return known;
    const dictionary = near ? nextDictionary(near.part.text, Buffer.alloc(near.distance, filler)) : Buffer.alloc(0);
    // A copy, as the result keeps all of zlib's output buffer.
    const blocks = Buffer.from(deflateRawSync(this.text, { dictionary, finishFlush: constants.Z_SYNC_FLUSH }));
    const [oldest = ''] = this.#blocks.keys();
    if (this.#blocks.size === mostVariants) this.#blocks.delete(oldest);
    this.#blocks.set(name, blocks);
    return blocks;
  }
}

const openPartsOf = memoized((_: SharedJson) => new Map<Guarded, OpenPart>());

export function openPart(part: SharedPart, finder: SyncSecrets): OpenPart {
  const guarded = finder.guardedIn(part);
  const open = openPartsOf(part.shared).get(guarded) ?? new OpenPart(part, finder);
  openPartsOf(part.shared).set(guarded, open);
  return open;
}
