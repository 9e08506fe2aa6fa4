import { createTransport } from 'nodemailer';
import { isDevelopment } from './settings.ts';

interface Mail {
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  readonly link: string;
}

const timeouts = { dnsTimeout: 10_000, connectionTimeout: 10_000, greetingTimeout: 10_000, socketTimeout: 30_000 };

/** Resolves at once: no user waits for the mail service, and no delay reveals that an address has an account. */
export async function sendMail(mail: Mail): Promise<void> {
  deliver(mail).catch((error: Error) => console.error(`The mail to ${mail.to} was not sent: ${error.message}`));
}

async function deliver({ to, subject, text, link }: Mail): Promise<void> {
  const { SMTP_URL: url, MAIL_FROM: from } = process.env;
  if (url) {
    // Otherwise the password would travel unencrypted if the service, or an attacker between, offers no STARTTLS.
    const requireTLS = new URL(url).password !== '';
    const transport = createTransport({ url, requireTLS, ...timeouts });
    await transport.sendMail({ from, to, subject, text: `${text}\n\n${link}\n` });
    return;
  }
  // A link opens an account, so it must never reach a production log.
  if (!isDevelopment()) throw new Error('set SMTP_URL');
  // A subject may have a team's name, whose control characters the terminal would obey.
  console.log(`\nMail to ${to}: ${subject.replace(/\p{Cc}/gu, ' ')}\n${link}\n`);
}
