/** `tideline env`: writes the settings for production. docs/guide/deploy.md */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { Command } from 'commander';
import { ConfigurationError } from '../../common/errors.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { textOfEnvFile } from '../../server/config/env-files.ts';
import { checkedOrigin, checkedSender, checkedSmtpUrl } from '../production/addresses.ts';
import { type Deployment, productionSettings } from '../production/production-settings.ts';

interface Flags {
  readonly smtpUrl?: string;
  readonly mailFrom?: string;
}

const file = 'production.env';
/** Caddy needs only the address, so its container gets none of the secrets. */
const caddyFile = 'caddy.env';

export const command = new Command('env')
  .description(`Writes ${file}, with fresh secrets. If the file exists, its secrets and your own lines stay.`)
  .argument('<domain>', 'where users reach the app, such as app.example.org, or http://localhost:8080 for a trial')
  .option('--smtp-url <url>', 'the mail service, such as smtps://user:password@smtp.example.org')
  .option('--mail-from <address>', 'the sender of mail; by default noreply@ and the domain')
  .action(async (domain: string, { smtpUrl, mailFrom }: Flags) => {
    const deployment: Deployment = {
      origin: checkedOrigin(domain),
      smtpUrl: smtpUrl === undefined ? undefined : checkedSmtpUrl(smtpUrl),
      sender: mailFrom === undefined ? undefined : checkedSender(mailFrom),
      packages: await packagesOfApp(),
    };
    const { text, newSecrets } = productionSettings(deployment, formerText());
    await savePrivately(text);
    if (existsSync('Caddyfile')) await writeFile(caddyFile, `PUBLIC_URL=${deployment.origin}\n`);
    console.log(reportOf(deployment, newSecrets));
  });

/** @throws {ConfigurationError} */
async function packagesOfApp(): Promise<readonly string[]> {
  if (!existsSync('package.json'))
    throw new ConfigurationError(['There is no package.json here: run this command in the folder of your app']);
  const { dependencies, devDependencies } = JSON.parse(await readFile('package.json', 'utf8'));
  return Object.keys({ ...dependencies, ...devDependencies });
}

/** @throws {ConfigurationError} the server could not read the file either, and its secrets would seem to be missing */
function formerText(): string | undefined {
  if (!existsSync(file)) return undefined;
  const read = textOfEnvFile(file);
  if ('fault' in read) throw new ConfigurationError([read.fault]);
  return read.text;
}

/** The new file replaces the old one at once, so that a full disk cannot cost the secrets. */
async function savePrivately(text: string): Promise<void> {
  const unfinished = `${file}.${randomUUID()}`;
  try {
    await writeFile(unfinished, text, { mode: 0o600, flush: true });
    await renameWithRetries(unfinished, file);
  } finally {
    await rm(unfinished, { force: true });
  }
}

function reportOf({ origin, smtpUrl }: Deployment, newSecrets: readonly string[]): string {
  const secrets = newSecrets.length === 0 ? 'Its secrets are unchanged.' : `New secrets: ${newSecrets.join(', ')}.`;
  const nextStep = existsSync('docker-compose.yml')
    ? `Point ${new URL(origin).hostname} at your server, and open its ports 80 and 443. Then run this there, in this folder:\n\n  docker compose up --build --detach --wait`
    : `Give these settings to your server: node_modules/tideline/docs/guide/deploy.md`;
  return [
    `Wrote ${file} for ${origin}. ${secrets}`,
    ...(smtpUrl === undefined ? [] : [`Mail goes through ${smtpUrl.host}.`]),
    'Keep the file out of Git, and keep a copy in a safe place.',
    ...(existsSync('Caddyfile') ? [`Caddy gets the address from ${caddyFile}.`] : []),
    '',
    nextStep,
  ].join('\n');
}
