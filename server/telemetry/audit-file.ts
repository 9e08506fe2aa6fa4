/** The file of the audit log. Each line is written before the client gets its response. */
import { statSync } from 'node:fs';
import { pino } from 'pino';
import { ConfigurationError } from '../../common/errors.ts';
import { makePrivate, privateFile } from '../../common/files/private.ts';
import type { Logger } from '../../common/logger.ts';

export interface AuditFile {
  write(line: string): void;
  close(): void;
}

/** Appends to the file, so that logrotate can copy and truncate it. @throws {ConfigurationError} it cannot be opened */
export function openAuditFile(path: string, logger: Logger): AuditFile {
  try {
    // Windows would open a folder, and fail only at the first line.
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw new Error(`${path} is a folder: name a file`);
    makePrivate(path);
    const destination = pino.destination({ ...privateFile, dest: path, append: true, mkdir: true, sync: true });
    destination.on('error', (err: unknown) => logger.error({ err }, 'the audit log cannot be written'));
    return { write: (line) => void destination.write(line), close: () => destination.end() };
  } catch (error) {
    throw new ConfigurationError([
      (name) => `${name('AUDIT_LOG')}: ${error instanceof Error ? error.message : String(error)}`,
    ]);
  }
}
