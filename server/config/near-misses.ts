/**
 * Finds variables that were meant as settings, but would have no effect. The environment also has the variables of other
 * programs: so a name that is merely similar counts only where the server would otherwise let in more than was meant.
 */
import { distance } from 'fastest-levenshtein';
import { keyVariables } from '../identity/settings.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Names that other products and conventions have for the same. */
const otherNames: Readonly<Record<string, RegExp>> = {
  JWT_SECRET: /^JWT(?:SECRET(?:KEY|FILE|PATH)|(?:SIGNING)?KEY|SIGNINGSECRET)$/,
  JWT_JWKS_FILE: /^(?:(?:JWT)?JWKS(?:FILE|PATH)|JWTPUB(?:LIC)?KEY(?:FILE|PATH)?)$/,
  JWT_JWKS_URL: /^(?:JWKSUR[IL]|JWTJWKS)$/,
  ADMIN_SECRET: /^ADMINSECRET(?:KEY|FILE|PATH)$/,
  JWT_ISSUER: /^JWT(?:ISS|ISSUERUR[IL])$/,
  JWT_AUDIENCE: /^JWTAUD$/,
  JWT_REQUIRED_CLAIMS: /^JWTCLAIMS(?:REQUIRED)?$/,
};

/** @param settings the names of all settings @returns one line for each fault, with the remedy */
export function nearMisses(environment: Environment, settings: readonly string[]): readonly string[] {
  const isSet = (name: string) => (environment[name] ?? '').trim() !== '';
  const given = Object.keys(environment).filter(isSet);
  const others = given.filter((name) => !settings.includes(name));
  const unset = settings.filter((name) => !isSet(name));
  const damaged = unset.flatMap((setting) => {
    const name = others.find((other) => isDamaged(other, setting));
    if (name !== undefined) return [`${setting}: ${damagedName}`];
    const swallowing = given.find((other) => environment[other]?.includes(`\r${setting}=`));
    return swallowing === undefined ? [] : [`${setting}: is inside the value of another variable: ${endLines}`];
  });
  if (damaged.length > 0) return damaged;
  const similar = (meant: readonly string[], remedy: (setting: string) => string) =>
    others.flatMap((name) => {
      const setting = meant.find((one) => isSimilar(name, one));
      if (setting === undefined) return [];
      return [`${setting}: is not set, but ${JSON.stringify(name)} is: ${remedy(setting)}`];
    });
  if (keyVariables.some(isSet)) {
    const checks = ['JWT_ISSUER', 'JWT_AUDIENCE', 'JWT_REQUIRED_CLAIMS'].filter(
      (name) => environment[name] === undefined,
    );
    return similar(checks, (setting) => `correct that name; if it is another program's, set ${setting} to nothing`);
  }
  if (isSet('ADMIN_SECRET') || isSet('ACCESS')) return [];
  return similar(
    [...keyVariables, 'ADMIN_SECRET'],
    () => "correct that name; if it is another program's, and everybody may do everything, set ACCESS=open",
  );
}

export const endLines = 'end the lines of the settings file with LF or CRLF, not with CR alone';

const damagedName =
  'has other characters around its name, so it is not set: save the settings file as UTF-8 without a byte order mark, ' +
  'with only NAME=value, comments that begin their line, and lines that are quite empty';

/** Parsers of settings files take a byte order mark, or the lines before that have no `=`, as part of the name. */
function isDamaged(name: string, setting: string): boolean {
  const lastLine = name.split(/[\r\n]/).at(-1) ?? '';
  // What is not visible ASCII, and quotes.
  return lastLine.replace(/[^!#-&(-~]/g, '').replace(/^export/, '') === setting;
}

const lettersOf = (name: string): string => name.toUpperCase().replace(/[^A-Z0-9]/g, '');
const sorted = (letters: string): string => [...letters].sort().join('');

function isSimilar(name: string, setting: string): boolean {
  const [given, meant] = [lettersOf(name).replace(/^TIDELINE/, ''), lettersOf(setting)];
  if (otherNames[setting]?.test(given)) return true;
  // Encrypted tokens are another matter, and a variable behind `#` is a comment.
  if (given.startsWith('JWE') || name.includes('#')) return false;
  const edits = distance(given, meant);
  if (edits !== 2) return edits < 2;
  // Two edits also lead to AWS_SECRET and JWT_USER.
  const beginsAlike = given.slice(0, 3) === meant.slice(0, 3) && given.length >= meant.length - 1;
  return beginsAlike || sorted(given) === sorted(meant);
}
