/** Certificates for tests, each signed by itself. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { program } from './programs.ts';

export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
}

/** Writes a certificate for localhost and its key into a folder, over those that are there. */
export async function writeCertificate(
  folder: string,
  name: string,
  hosts = 'DNS:localhost,IP:127.0.0.1',
): Promise<CertificateFiles> {
  const [certificate, key] = [join(folder, 'certificate.pem'), join(folder, 'key.pem')];
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  const names = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=${hosts}`];
  const files = ['-keyout', key, '-out', certificate];
  await promisify(execFile)(program('openssl'), ['req', '-x509', '-days', '2', ...curve, ...names, ...files]);
  return { certificate, key };
}
