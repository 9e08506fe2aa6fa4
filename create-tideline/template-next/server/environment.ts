/** Loads .env. Libraries read NODE_ENV when they load, so server/main.ts imports this file first. */
import { randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import nextEnv from '@next/env';

export const isDevelopment = process.argv.includes('--dev');

Object.assign(process.env, { NODE_ENV: isDevelopment ? 'development' : 'production', NEXT_TELEMETRY_DISABLED: '1' });
nextEnv.loadEnvConfig(process.cwd(), isDevelopment);

function readSecret(): string {
  const given = process.env.BETTER_AUTH_SECRET ?? '';
  if (given.length >= 32) return given;
  if (given !== '' || !isDevelopment) {
    console.error('Set BETTER_AUTH_SECRET to at least 32 random characters: openssl rand -hex 32');
    process.exit(1);
  }
  const made = randomBytes(32).toString('hex');
  appendFileSync('.env.development.local', `\nBETTER_AUTH_SECRET=${made}\n`, { mode: 0o600 });
  return made;
}

/** Signs the cookies and links. */
export const secret = readSecret();
