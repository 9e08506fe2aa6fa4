/** `tideline token`: prints a user's token for development; with `--spoke`, that of a spoke. docs/guide/tokens.md */
import { Command, InvalidArgumentError, Option } from 'commander';
import { scopeOf } from '../../access/spoke-scope.ts';
import { BadUserInputError, ConfigurationError } from '../../common/errors.ts';
import { isSpokeName, spokeNameInWords } from '../../replica/names/spoke-names.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { parseClaims } from '../../server/identity/claims-json.ts';
import { type IdentitySettings, isOpen } from '../../server/identity/settings.ts';
import { signToken } from '../../server/identity/sign-token.ts';
import { type SpokeTokenRequest, signSpokeToken, spokeSecretOf } from '../../server/identity/spoke-tokens.ts';
import { serverDefinitions, serverIdentity } from '../site/settings.ts';

interface Options {
  readonly sub: string;
  readonly role: readonly string[];
  readonly claims?: ValueObject;
  readonly spoke?: string;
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
  .description(
    'Prints a token for a server with the same variables in its environment: that of a user, valid for a day, or that of a spoke.',
  )
  .requiredOption('--sub <subject>', 'whom the token is for: a user, or the name of a spoke')
  .option('--role <role...>', 'the roles of the subject', [])
  .option('--claims <json>', 'further claims, as a JSON object', claimsIn)
  .addOption(
    new Option('--spoke <kind>', 'makes the token of a spoke with this scope, valid until it is revoked').conflicts(
      'role',
    ),
  )
  .action(async ({ sub: subject, role: roles, claims = {}, spoke: kind }: Options) => {
    const identity = serverIdentity();
    if (kind !== undefined) return console.log(await spokeToken({ name: subject, kind, claims }, identity));
    if (identity.keys?.kind !== 'SECRET') {
      throw new ConfigurationError(['JWT_SECRET: signs the token: set it to the secret of your server']);
    }
    console.log(await signToken({ subject, roles, claims, secret: identity.keys.secret }, identity));
  });

/** A spoke may be far away when it first presents its token, so this refuses what the hub would refuse. */
async function spokeToken(request: SpokeTokenRequest, identity: IdentitySettings): Promise<string> {
  const { name, kind, claims } = request;
  if (!isSpokeName(name)) throw new BadUserInputError('--sub', `the name of a spoke has ${spokeNameInWords}`);
  if (!isSpokeName(kind)) throw new BadUserInputError('--spoke', 'give a key of spokes in the definitions of the hub');
  if (claims.exp !== undefined && typeof claims.exp !== 'number')
    throw new BadUserInputError('--claims', 'exp is a number: the seconds since 1970');
  const secret = spokeSecretOf(identity);
  if (secret === undefined && !isOpen(identity))
    throw new ConfigurationError(['SPOKE_SECRET: signs the token of a spoke: set the same one here and at the hub']);
  const { spokes } = await serverDefinitions();
  if (spokes !== undefined) scopeOf(spokes, kind, { ...claims, sub: name, spoke: kind });
  else console.error('The definitions here have no spokes, so the kind and the claims are not checked.');
  if (secret === undefined)
    console.error('Without SPOKE_SECRET or JWT_SECRET, the token has no signature: only an open hub takes it.');
  return await signSpokeToken(request, secret);
}
