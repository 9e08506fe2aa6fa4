/** Decides what production.env contains. */
import { parseEnv } from 'node:util';
import { BadUserInputError } from '../../common/errors.ts';
import { withSetting } from './env-text.ts';
import { newSecret } from './secret.ts';

export interface Deployment {
  /** Where users reach the app, such as `https://app.example.org`. */
  readonly origin: string;
  readonly smtpUrl: URL | undefined;
  readonly sender: string | undefined;
  /** The names of the app's dependencies. */
  readonly packages: readonly string[];
}

export interface ProductionSettings {
  readonly text: string;
  /** The names of the secrets that the file did not have. */
  readonly newSecrets: readonly string[];
}

type Settings = Readonly<Record<string, string | undefined>>;

const newFile = `# Settings for production. This file has secrets: keep it out of Git, and keep a copy in a safe place.
# All settings are in node_modules/tideline/docs/guide/configuration.md.

# One proxy, such as Caddy, stands before the server.
TRUST_PROXY=1
COMPRESSION=http

# A volume of docker-compose.yml. Without Compose, name a folder of your machine.
# To survive the loss of this machine, name a bucket: s3://bucket/prefix
BACKUP_TO=/backups

# \`tideline env\` updates the addresses below, and never replaces a secret.
`;

/**
 * @param formerText the file as it is, if there is one; its secrets and all unrelated lines stay
 * @throws {BadUserInputError}
 */
export function productionSettings(deployment: Deployment, formerText = newFile): ProductionSettings {
  // Node would take a byte order mark as part of the first name, and so miss a secret there.
  let text = formerText.replace(/^\uFEFF/, '');
  const former: Settings = { ...parseEnv(text) };
  const newSecrets = secretsFor(deployment, former).filter((name) => !former[name]);
  const settings = { PUBLIC_URL: deployment.origin, ...mailSettings(deployment, former) };
  for (const [name, value] of Object.entries(settings)) if (value) text = withSetting(text, name, value);
  for (const name of newSecrets) text = withSetting(text, name, newSecret());
  return { text, newSecrets };
}

function secretsFor({ packages }: Deployment, former: Settings): readonly string[] {
  if (packages.includes('better-auth')) return ['ADMIN_SECRET', 'BETTER_AUTH_SECRET'];
  // The server refuses a secret beside the public keys of an identity provider.
  if (former.JWT_JWKS_URL || former.JWT_JWKS_FILE) return ['ADMIN_SECRET'];
  return ['ADMIN_SECRET', 'JWT_SECRET'];
}

/** @returns the settings that change */
function mailSettings({ origin, smtpUrl, sender, packages }: Deployment, former: Settings): Settings {
  const hasMailService = smtpUrl !== undefined || Boolean(former.SMTP_URL);
  if (!hasMailService && packages.includes('nodemailer')) {
    const example = '--smtp-url smtps://user:password@smtp.example.org';
    throw new BadUserInputError('--smtp-url', `this app sends mail, so name your mail service: ${example}`);
  }
  const needsSender = hasMailService && !hasOwnSender(former);
  return { SMTP_URL: smtpUrl?.href, MAIL_FROM: sender ?? (needsSender ? defaultSender(origin) : undefined) };
}

const defaultSender = (url: string): string => `noreply@${new URL(url).hostname}`;

/** The default sender follows a change of the domain, and one that the user has chosen stays. */
function hasOwnSender({ MAIL_FROM: sender, PUBLIC_URL: url = '' }: Settings): boolean {
  if (!sender) return false;
  return !URL.canParse(url) || sender !== defaultSender(url);
}
