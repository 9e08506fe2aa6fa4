/**
 * The keys that verify tokens. Each kind of key names its own algorithms, so a token cannot pass a public key off as a
 * shared secret (RFC 8725, section 2.1), and `none` is not among them.
 */
import { readFile } from 'node:fs/promises';
import type { JSONWebKeySet, JWK, JWTPayload, JWTVerifyGetKey, JWTVerifyOptions } from 'jose';
import { decodeProtectedHeader } from 'jose/decode/protected_header';
import * as errors from 'jose/errors';
import { createLocalJWKSet } from 'jose/jwks/local';
import { jwtVerify } from 'jose/jwt/verify';
import { ConfigurationError, StoreUnavailableError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { Logger } from '../../common/logger.ts';
import { once } from '../../common/once.ts';
import type { KeySource } from './settings.ts';
import { StoredKeySet } from './stored-key-set.ts';

/** Equal for the same key in each version of a JWKS. */
export type KeyName = string;

export interface Verified {
  readonly payload: JWTPayload;
  /** The key that verified the signature. */
  readonly key: KeyName;
}

export interface Keys {
  /**
   * @throws {StoreUnavailableError} the token's key may be among those that cannot be read
   * @throws {Error} the token is not valid, or its key is unusable
   */
  verify(token: string, options: JWTVerifyOptions): Promise<Verified>;
  /** False while the key is withdrawn. */
  has(key: KeyName): boolean;
  /** Reads the keys again if that is due. Call it at intervals. Never rejects. */
  refresh(): Promise<void>;
  /** From now on, the keys of a URL are stored in the data folder. */
  store(): void;
  /** True if the keys are too old to be believed before `refresh`: the process was suspended. */
  readonly isOverdue: boolean;
}

export interface KeysOptions {
  readonly logger: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  readonly dataFolder?: string | undefined;
}

const symmetric = ['HS256', 'HS384', 'HS512'];
const asymmetric = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'],
];

/** @throws {ConfigurationError} a file has no valid JWKS */
export async function openKeys(source: KeySource, options: KeysOptions): Promise<Keys> {
  if (source.kind === 'SECRET') return sharedSecret(Buffer.from(source.secret));
  if (source.kind === 'URL') {
    // Early enough that no request waits for it.
    const interval = accessLimits.keySetAgeMilliseconds - accessLimits.keySetPauseMilliseconds;
    const { dataFolder, logger } = options;
    const copy = dataFolder === undefined ? undefined : new StoredKeySet(dataFolder, source.url, logger);
    const keys = new KeySet(() => download(source.url), interval, options, copy);
    // The issuer may be away: the server starts without it.
    void keys.refresh();
    return keys;
  }
  const keys = new KeySet(() => readFile(source.path, 'utf8'), accessLimits.keySetPauseMilliseconds, options);
  await keys.refresh();
  const problem = keys.problem ?? (keys.isEmpty ? 'the JWKS has no keys' : undefined);
  if (problem !== undefined) throw new ConfigurationError([(name) => `${name('JWT_JWKS_FILE')}: ${problem}`]);
  return keys;
}

function sharedSecret(secret: Uint8Array<ArrayBuffer>): Keys {
  // Given bytes, jose would import them for each token, which takes longer than the verification.
  const importFor = (algorithm: string) =>
    crypto.subtle.importKey('raw', secret, { name: 'HMAC', hash: algorithm.replace('HS', 'SHA-') }, false, ['verify']);
  const keysByAlgorithm = new Map(symmetric.map((algorithm) => [algorithm, once(() => importFor(algorithm))]));
  const keyFor: JWTVerifyGetKey = ({ alg }) => keysByAlgorithm.get(alg)?.() ?? secret;
  return {
    async verify(token, options) {
      const { payload } = await jwtVerify(token, keyFor, { ...options, algorithms: symmetric });
      return { payload, key: 'secret' };
    },
    has: () => true,
    refresh: () => Promise.resolve(),
    store() {},
    isOverdue: false,
  };
}

interface Key {
  readonly kid: string | undefined;
  /** Of a set with this key alone, so that it is known which key verified a token. */
  readonly find: JWTVerifyGetKey;
}

/**
 * The public keys of an issuer (JWKS, RFC 7517), which it replaces from time to time. They are read again at intervals,
 * and when a token has an unknown key; while that fails, the former ones serve.
 * After a restart, those are the keys of the stored copy.
 */
class KeySet implements Keys {
  readonly #load: () => Promise<string>;
  readonly #intervalMilliseconds: number;
  readonly #options: KeysOptions;
  readonly #copy: StoredKeySet | undefined;
  #isStoring = false;
  /** The issuer's last valid answer to this process. */
  #text: string | undefined;
  #keys: ReadonlyMap<KeyName, Key> = new Map();
  /** When the last reading ended. */
  #readAt = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> | undefined;
  /** Why the last reading failed. */
  problem: string | undefined;

  constructor(load: () => Promise<string>, intervalMilliseconds: number, options: KeysOptions, copy?: StoredKeySet) {
    this.#copy = copy;
    this.#load = load;
    this.#intervalMilliseconds = intervalMilliseconds;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0;
  }

  get isOverdue(): boolean {
    return this.#age > accessLimits.keySetAgeMilliseconds;
  }

  has(key: KeyName): boolean {
    return this.#keys.has(key);
  }

  refresh(): Promise<void> {
    return this.#readAfter(
      this.problem === undefined ? this.#intervalMilliseconds : accessLimits.keySetPauseMilliseconds,
    );
  }

  store(): void {
    this.#isStoring = true;
    void this.#save();
  }

  async verify(token: string, options: JWTVerifyOptions): Promise<Verified> {
    const verified = await verifyByAny(this.#keys, token, options);
    if (verified !== undefined) return verified;
    await this.#readAfter(accessLimits.keySetPauseMilliseconds);
    const byNewKey = await verifyByAny(this.#keys, token, options);
    if (byNewKey !== undefined) return byNewKey;
    if (this.problem === undefined) throw new errors.JWKSNoMatchingKey();
    throw new StoreUnavailableError('the keys that verify tokens cannot be read', {}, 'read');
  }

  get #age(): number {
    return this.#options.elapsed() - this.#readAt;
  }

  /** Reads the keys again, unless they are younger. Never rejects. */
  #readAfter(milliseconds: number): Promise<void> {
    if (this.#age >= milliseconds) {
      this.#reading ??= this.#read().finally(() => {
        this.#readAt = this.#options.elapsed();
        this.#reading = undefined;
      });
    }
    return this.#reading ?? Promise.resolve();
  }

  async #read(): Promise<void> {
    try {
      const text = await this.#load();
      this.#take(text);
      this.#text = text;
      this.problem = undefined;
      await this.#save();
    } catch (err) {
      if (this.problem === undefined) {
        this.#options.logger.warn(
          { err },
          'the keys that verify tokens could not be read; the former ones remain in use',
        );
      }
      this.problem = err instanceof Error ? err.message : String(err);
      if (this.#text === undefined && this.isEmpty) await this.#takeCopy();
    }
  }

  /** @throws {Error} it is no JWKS */
  #take(text: string): void {
    const keyOf = (jwk: JWK) =>
      this.#keys.get(nameOf(jwk)) ?? { kid: jwk.kid, find: createLocalJWKSet({ keys: [jwk] }) };
    this.#keys = new Map(keySetIn(text).keys.map((jwk) => [nameOf(jwk), keyOf(jwk)]));
  }

  async #takeCopy(): Promise<void> {
    const text = await this.#copy?.read();
    try {
      if (text !== undefined) this.#take(text);
    } catch {
      // A damaged copy is as good as none.
    }
  }

  async #save(): Promise<void> {
    if (this.#isStoring && this.#text !== undefined) await this.#copy?.save(this.#text);
  }
}

/** The members that decide which tokens a key verifies. */
const nameOf = ({ kid, kty, alg, use, key_ops, crv, n, e, x, y }: JWK): KeyName =>
  JSON.stringify([kid, kty, alg, use, key_ops, crv, n, e, x, y]);

/**
 * Tries each key that fits: some issuers name no key in their tokens, and have two during a rotation.
 * @returns undefined if the token may be of a key that is not among these @throws {Error} it is not valid
 */
async function verifyByAny(
  keys: ReadonlyMap<KeyName, Key>,
  token: string,
  options: JWTVerifyOptions,
): Promise<Verified | undefined> {
  const { kid } = decodeProtectedHeader(token);
  let refusal: unknown;
  for (const [name, key] of keys) {
    if (kid !== undefined && kid !== key.kid) continue;
    try {
      const { payload } = await jwtVerify(token, key.find, { ...options, algorithms: asymmetric });
      return { payload, key: name };
    } catch (error) {
      if (error instanceof errors.JWKSNoMatchingKey) continue;
      if (isOfToken(error)) throw error;
      refusal = error;
    }
  }
  if (kid !== undefined && refusal !== undefined) throw refusal;
  return undefined;
}

/** Whether no other key would help. An unusable key, such as one of 1024 bits, causes errors that are not jose's. */
const isOfToken = (error: unknown): boolean =>
  error instanceof errors.JOSEError &&
  !(error instanceof errors.JWSSignatureVerificationFailed || error instanceof errors.JWKSInvalid);

/** @throws {SyntaxError} @throws {Error} */
function keySetIn(text: string): JSONWebKeySet {
  // Editors on Windows put a byte order mark first, which `trim` removes.
  const json: unknown = JSON.parse(text.trim());
  if (isKeySet(json)) return json;
  throw new Error('it is not a JWKS: an object with a list of `keys`');
}

const isKeySet = (json: unknown): json is JSONWebKeySet =>
  isRecord(json) && 'keys' in json && Array.isArray(json.keys) && json.keys.every(isRecord);

/** @throws {Error} it is away, too slow or too large */
async function download(url: URL): Promise<string> {
  const signal = AbortSignal.timeout(accessLimits.keySetMilliseconds);
  const response = await fetch(url, { headers: { accept: 'application/json' }, signal });
  if (!response.ok || response.body === null) throw new Error(`${url} answers with status ${response.status}`);
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of response.body) {
    bytes += piece.length;
    if (bytes > accessLimits.keySetBytes) throw new Error(`${url} has more than ${accessLimits.keySetBytes} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces).toString('utf8');
}
