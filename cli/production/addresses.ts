/** Checks the domain and the mail addresses that `tideline env` is given. */
import { domainToASCII } from 'node:url';
import { BadUserInputError } from '../../common/errors.ts';

const label = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** @returns the origin at which users reach the app @throws {BadUserInputError} */
export function checkedOrigin(given: string): string {
  const isLocal = /^https?:\/\/(?:localhost|127\.0\.0\.1)(?::\d+)?\/?$/.test(given) && URL.canParse(given);
  return isLocal ? new URL(given).origin : `https://${checkedDomain(given)}`;
}

/** @returns the domain as a certificate names it: in lower case, and in Punycode @throws {BadUserInputError} */
function checkedDomain(given: string): string {
  // The conversion would silently drop a path or a query.
  const domain = /[/?#\\]/.test(given) ? '' : domainToASCII(given);
  const labels = domain.split('.');
  const isName = labels.every((part) => label.test(part)) && !/^[\d.]+$/.test(domain);
  const isComplete = labels.length > 1 || domain === 'localhost';
  if (isName && isComplete) return domain;
  const remedy =
    'give a name such as app.example.org, without https://, a port or a path. For a trial on this machine, give a URL such as http://localhost:8080';
  throw new BadUserInputError('domain', `${JSON.stringify(given)} is not a domain: ${remedy}`);
}

/**
 * People paste passwords with characters such as `#` and `$`, which a URL or an env file would misread. So this
 * function percent-encodes the user and the password. Its error leaves the URL out, because logs must not have it.
 * @throws {BadUserInputError}
 */
export function checkedSmtpUrl(given: string): URL {
  // A host has no `@`, so the credentials end at the last one.
  const [, scheme, credentials, server] =
    /^(smtps?):\/\/(?:(.*)@)?([\w.:[\]-]+\/?(?:\?[\w.=&%-]*)?)$/.exec(given) ?? [];
  const text = `${scheme}://${credentials === undefined ? '' : `${encodedCredentials(credentials)}@`}${server}`;
  if (scheme !== undefined && URL.canParse(text)) return new URL(text);
  const forms = 'smtps://user:password@smtp.example.org:465, or smtp://user:password@smtp.example.org:587 for STARTTLS';
  throw new BadUserInputError('--smtp-url', `give the URL of your mail service as ${forms}`);
}

function encodedCredentials(credentials: string): string {
  const [user = '', ...passwordParts] = credentials.split(':');
  return passwordParts.length === 0 ? encoded(user) : `${encoded(user)}:${encoded(passwordParts.join(':'))}`;
}

/** `encodeURIComponent` leaves quotes and brackets as they are. */
function encoded(text: string): string {
  const escapeOf = (character: string) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(decoded(text)).replaceAll(/[!'()*]/g, escapeOf);
}

/** A text that cannot be decoded was never encoded, so its `%` is a character of the password. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** The characters that a name may have only between quotes (RFC 5322, section 3.2.3). Mail programs accept a dot. */
const specials = /[()[\]:;@\\,"]/;

/** @returns the sender, with quotes around a name that needs them @throws {BadUserInputError} */
export function checkedSender(given: string): string {
  const [, name = '', address = given] = /^([^<>\p{Cc}]*?)\s*<(.*)>$/u.exec(given) ?? [];
  if (/^[^\s<>@(),:;"]+@[^\s<>@(),:;"]+$/.test(address)) {
    if (!specials.test(name) || /^"[^"\\]*"$/.test(name)) return given;
    if (!/["\\]/.test(name)) return `"${name}" <${address}>`;
  }
  throw new BadUserInputError('--mail-from', 'give an address such as hello@example.org, or Notes <hello@example.org>');
}
