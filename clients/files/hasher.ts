/**
 * Hashes a file, with the platform's function where possible. That takes only whole files, so JavaScript hashes those
 * that are too large for memory. It pauses for the screen, because Hermes needs seconds for one photo.
 */

import { fileHashLimits } from '../../common/limits/file-transfers.ts';
import { bytesToHex, sha256 } from '../../common/sha256.ts';
import { Lock } from '../connection/lock.ts';
import { badInput } from '../connection/request-error.ts';
import type { NativeSha256 } from './file-types.ts';
import { joined } from './joined.ts';

const { appBytes, sliceBytes, turnMilliseconds, webCryptoBytes } = fileHashLimits;

/** The SHA-256 of one file. Calls must not overlap. */
export interface Hash {
  /** The hash may keep the bytes until its end. */
  update(bytes: Uint8Array): Promise<void>;
  /** @throws {RequestError} the app's function fails */
  hex(): Promise<string>;
}

type WholeHash = (bytes: Uint8Array<ArrayBuffer>) => Promise<string>;

async function hashByApp(native: NativeSha256, bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  try {
    const digest = new Uint8Array(await native(bytes));
    if (digest.length !== sha256.outputLen) throw new RangeError(`it gave ${digest.length} bytes`);
    return bytesToHex(digest);
  } catch (error) {
    throw badInput(`sha256: the function failed (${String(error)}): let it return the 32 bytes of the hash`);
  }
}

async function hexOf(hash: Hash, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<string> {
  for await (const chunk of chunks) await hash.update(chunk);
  return await hash.hex();
}

export class Hasher {
  readonly #native: NativeSha256 | undefined;
  /** Since the last pause, for all files together. */
  #busyMilliseconds = 0;
  #pause: Promise<void> | undefined;
  readonly #inMemory = new Lock();

  constructor(native: NativeSha256 | undefined) {
    this.#native = native;
  }

  begin(size: number): Hash {
    const hashWhole = this.#wholeHashFor(size);
    if (hashWhole === undefined) return this.#beginInScript();
    const parts: Uint8Array[] = [];
    return { update: async (bytes) => void parts.push(bytes), hex: () => hashWhole(joined(parts.splice(0))) };
  }

  /** Of many files that a user adds at once, one is in memory at a time. @throws {RequestError} */
  hash(size: number, chunks: AsyncIterable<Uint8Array>): Promise<string> {
    const work = () => hexOf(this.begin(size), chunks);
    return this.#wholeHashFor(size) === undefined ? work() : this.#inMemory.run(work);
  }

  #wholeHashFor(size: number): WholeHash | undefined {
    const native = this.#native;
    if (native && size <= appBytes) return (bytes) => hashByApp(native, bytes);
    // React Native and pages over plain http have no WebCrypto.
    if (globalThis.crypto?.subtle && size <= webCryptoBytes) return (bytes) => this.#hashByWebCrypto(bytes);
    return undefined;
  }

  async #hashByWebCrypto(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
    try {
      return bytesToHex(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)));
    } catch {
      // A polyfill may have only a part of WebCrypto.
      return await hexOf(this.#beginInScript(), [bytes]);
    }
  }

  #beginInScript(): Hash {
    const hash = sha256.create();
    const update = async (bytes: Uint8Array) => {
      for (let start = 0; start < bytes.length; start += sliceBytes) {
        // A hidden page draws nothing, and its timers may take a minute.
        while (this.#busyMilliseconds >= turnMilliseconds && !globalThis.document?.hidden) await this.#paused();
        const begunAt = performance.now();
        hash.update(bytes.subarray(start, start + sliceBytes));
        this.#busyMilliseconds += performance.now() - begunAt;
      }
    };
    return { update, hex: async () => bytesToHex(hash.digest()) };
  }

  #paused(): Promise<void> {
    this.#pause ??= new Promise((resolve) => setTimeout(resolve, 0)).then(() => {
      this.#busyMilliseconds = 0;
      this.#pause = undefined;
    });
    return this.#pause;
  }
}
