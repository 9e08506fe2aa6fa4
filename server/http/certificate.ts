/**
 * The certificate and its key, as files that another program renews. When both have changed, new connections get the
 * new certificate; open ones stay as they are.
 */
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { ConfigurationError } from '../../common/errors.ts';
import { httpLimits } from '../../common/limits/http.ts';
import type { Logger } from '../../common/logger.ts';

/** Absolute paths of PEM files. */
export interface CertificateFiles {
  /** The certificate, followed by those of the authorities between it and the root. */
  readonly certificate: string;
  readonly key: string;
}

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

type Found = KeyPair | { readonly problem: string };

export interface CertificateOptions {
  readonly files: CertificateFiles;
  readonly logger: Logger;
  readonly lookMilliseconds?: number | undefined;
}

/** @throws {ConfigurationError} the files cannot be read, or do not belong together */
export async function openCertificate(options: CertificateOptions): Promise<Certificate> {
  const found = await read(options.files);
  if ('problem' in found) throw new ConfigurationError([`TLS_CERT_FILE, TLS_KEY_FILE: ${found.problem}`]);
  return new Certificate(found, options);
}

export class Certificate {
  readonly #options: CertificateOptions;
  readonly #looks: NodeJS.Timeout;
  #served: KeyPair;
  /** The contents of the files at the last check, and the time of the last read. */
  #judged: string;
  #seen: string;
  /** Set once: called with each new pair. */
  renewed: (pair: KeyPair) => void = () => {};

  constructor(pair: KeyPair, options: CertificateOptions) {
    this.#options = options;
    this.#served = pair;
    this.#judged = JSON.stringify(pair);
    this.#seen = this.#judged;
    this.#looks = setInterval(
      () => void this.#look(),
      options.lookMilliseconds ?? httpLimits.certificateLookMilliseconds,
    );
    this.#looks.unref();
  }

  get served(): KeyPair {
    return this.#served;
  }

  close(): void {
    clearInterval(this.#looks);
  }

  /** Judges the files only if they are as they were at the look before: one may be written after the other. */
  async #look(): Promise<void> {
    const { files, logger } = this.#options;
    const found = await read(files);
    const text = JSON.stringify(found);
    const isSettled = text === this.#seen;
    this.#seen = text;
    if (!isSettled || text === this.#judged) return;
    this.#judged = text;
    if ('problem' in found) {
      logger.error({ problem: found.problem }, 'the new certificate cannot be used: the former one remains in use');
      return;
    }
    this.#served = found;
    this.renewed(found);
    logger.info({ file: files.certificate }, 'the certificate was renewed');
  }
}

async function read(files: CertificateFiles): Promise<Found> {
  try {
    const [cert, key] = await Promise.all([readFile(files.certificate, 'utf8'), readFile(files.key, 'utf8')]);
    createSecureContext({ cert, key });
    return { cert, key };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : String(error) };
  }
}
