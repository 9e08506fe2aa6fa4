/** `tideline token --sub ada --role editor`: prints a token for development. docs/guide/tokens.md */
import { hostname } from 'node:os';
import { Command, InvalidArgumentError } from 'commander';
import { ConfigurationError } from '../../common/errors.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { parseClaims } from '../../server/identity/claims-json.ts';
import { signToken } from '../../server/identity/sign-token.ts';

interface Options {
  readonly sub: string;
  readonly role: readonly string[];
  readonly claims?: ValueObject;
}

function claimsIn(text: string): ValueObject {
  try {
    return parseClaims(text, 'claims');
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    throw new InvalidArgumentError(`Give a JSON object, such as '{"team":"red"}' (${problem})`);
  }
}

export const command = new Command('token')
  .description('Prints a token that is valid for a day, for a server with the same JWT_ variables in its environment.')
  .requiredOption('--sub <subject>', 'whom the token is for')
  .option('--role <role...>', 'the roles of the subject', [])
  .option('--claims <json>', 'further claims, as a JSON object', claimsIn)
  .action(async ({ sub: subject, role: roles, claims = {} }: Options) => {
    const { identity } = readConfiguration(process.env, hostname(), process.cwd());
    if (identity.keys?.kind !== 'SECRET') {
      throw new ConfigurationError(['JWT_SECRET: signs the token: set it to the secret of your server']);
    }
    console.log(await signToken({ subject, roles, claims, secret: identity.keys.secret }, identity));
  });
