/** Absolute addresses. The `URL` of React Native appends a path to its base instead of resolving it. */

export interface Address {
  readonly href: string;
}

/** @param reference absolute, or relative to the base @throws {TypeError} they make no address */
export function addressOf(reference: string, base?: string): Address {
  if (new URL('b', 'http://tideline.test/a').href === 'http://tideline.test/b') return new URL(reference, base);
  if (/^https?:\/\//i.test(reference)) return { href: reference };
  const [, origin, folder] = /^(https?:\/\/[^/?#]+)([^?#]*\/)?/i.exec(base ?? '') ?? [];
  if (base === undefined || origin === undefined) throw new TypeError(`url: "${reference}" must begin with https://`);
  if (reference === '') return { href: base };
  return { href: origin + (reference.startsWith('/') ? '' : (folder ?? '/')) + reference };
}
