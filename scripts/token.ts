/** `tideline token --sub ada --role editor`: prints a token for development. docs/guide/tokens.md */
import { hostname } from 'node:os';
import { Command } from 'commander';
import { ConfigurationError } from '../errors.ts';
import { readConfiguration } from '../server/configuration.ts';
import { signToken } from '../server/identity/sign-token.ts';

interface Options {
  readonly sub: string;
  readonly role: readonly string[];
}

export const command = new Command('token')
  .description('Prints a token that is valid for a day, for a server with the same JWT_ variables in its environment.')
  .requiredOption('--sub <subject>', 'whom the token is for')
  .option('--role <role...>', 'the roles of the subject', [])
  .action(async ({ sub: subject, role: roles }: Options) => {
    const { identity } = readConfiguration(process.env, hostname(), process.cwd());
    if (identity.keys?.kind !== 'SECRET') {
      throw new ConfigurationError(['JWT_SECRET: signs the token: set it to the secret of your server']);
    }
    console.log(await signToken({ subject, roles, secret: identity.keys.secret }, identity));
  });
