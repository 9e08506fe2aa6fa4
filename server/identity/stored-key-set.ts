/** The file in the data folder that carries an issuer's keys across a restart without the issuer. */
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { privateFile } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Logger } from '../../common/logger.ts';

export class StoredKeySet {
  readonly #path: string;
  /** A hash of the URL, which may contain a secret. */
  readonly #address: string;
  readonly #logger: Logger;
  /** The text that was written last. */
  #saved: string | undefined;
  #saving: Promise<void> = Promise.resolve();

  constructor(dataFolder: string, url: URL, logger: Logger) {
    this.#path = join(dataFolder, 'jwks.json');
    this.#address = createHash('sha256').update(url.href).digest('base64url');
    this.#logger = logger;
  }

  /** @returns undefined if there is no readable copy, or if it is from another address */
  async read(): Promise<string | undefined> {
    try {
      const stored: unknown = JSON.parse(await readFile(this.#path, 'utf8'));
      const isOfAddress = isRecord(stored) && stored.address === this.#address;
      return isOfAddress && typeof stored.keySet === 'string' ? stored.keySet : undefined;
    } catch {
      return undefined;
    }
  }

  /** Never rejects. */
  save(keySet: string): Promise<void> {
    this.#saving = this.#saving.then(() => this.#write(keySet));
    return this.#saving;
  }

  async #write(keySet: string): Promise<void> {
    if (keySet === this.#saved) return;
    const draft = `${this.#path}.new`;
    try {
      await writeFile(draft, JSON.stringify({ address: this.#address, keySet }), { ...privateFile, flush: true });
      await renameWithRetries(draft, this.#path);
      this.#saved = keySet;
    } catch (err) {
      const problem = 'the keys that verify tokens could not be stored, so a restart without their issuer lacks them';
      this.#logger.warn({ err, file: this.#path }, problem);
    }
  }
}
