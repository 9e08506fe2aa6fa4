/** The next template's mail, at a service that offers no encryption. */
import { execFile } from 'node:child_process';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import template from '../../create-tideline/template-next/package.json' with { type: 'json' };
import { npmInstall } from '../package/installed.ts';
import { appFolder } from '../server/app/app-folder.ts';
import { startMailService } from '../servers/mail-service.ts';
import { root } from '../tidy/source-files.ts';

const script = `import { sendMail } from './server/mail.ts';
await sendMail({ to: 'ann@example.org', subject: process.argv[2], text: '', link: 'https://example.org/reset' });`;

it('sends no password over a connection without TLS', async () => {
  await using service = await startMailService();
  const cwd = await appFolder({ 'package.json': '{ "type": "module" }', 'send.js': script });
  await npmInstall(cwd, `nodemailer@${template.dependencies.nodemailer}`);
  await cp(join(root, 'create-tideline/template-next/server'), join(cwd, 'server'), { recursive: true });
  const send = (subject: string, SMTP_URL: string) =>
    promisify(execFile)(process.execPath, ['send.js', subject], { cwd, env: { SMTP_URL, MAIL_FROM: 'a@example.org' } });

  await send('without a password', service.url);
  const { stderr } = await send('with a password', service.url.replace('//', '//ann:hunter2@'));

  expect(service.mails.map(({ subject }) => subject)).toEqual(['without a password']);
  expect(stderr).toMatch(/was not sent: .*STARTTLS/);
});
