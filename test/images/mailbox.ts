/** The mail service of a stack. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { startChild } from '../servers/child.ts';
import { within } from './container.ts';

export interface Mail {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly text: string;
}

export interface Mailbox extends AsyncDisposable {
  /** As a person would type it, with a password that is not percent-encoded. */
  readonly url: string;
  /** Waits for a mail. */
  mailTo(address: string, subject: string): Promise<Mail>;
}

const port = 2525;
const password = `$HOME #1's "p@ss"`;

export async function openMailbox(): Promise<Mailbox> {
  const receiver = startChild(process.execPath, [join(import.meta.dirname, 'mail-receiver.js'), `${port}`, password]);
  await receiver.said('listening');
  const mails = (): Mail[] => (receiver.lastWords.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));
  return {
    // The receiver's certificate is self-signed.
    url: `smtp://app@example.com:${password}@127.0.0.1:${port}?tls.rejectUnauthorized=false`,
    async mailTo(address, subject) {
      await expect.poll(mails, within).toContainEqual(expect.objectContaining({ to: address, subject }));
      return mails().find((mail) => mail.to === address && mail.subject === subject) ?? expect.unreachable();
    },
    [Symbol.asyncDispose]: () => receiver[Symbol.asyncDispose](),
  };
}
