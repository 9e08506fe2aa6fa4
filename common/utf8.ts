/** Texts as UTF-8 and as Base64, on a server and on a device. */

/** Node's own functions are several times faster. An import of them would break the bundles of browsers. */
const native = globalThis.process?.getBuiltinModule?.('buffer').Buffer;

const encoder = new TextEncoder();

export const utf8Of = (text: string): Uint8Array => encoder.encode(text);

export const utf8Length = (text: string): number => native?.byteLength(text) ?? utf8Of(text).length;

export function base64UrlOfBytes(bytes: Uint8Array): string {
  let binary = '';
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

export function bytesOfBase64Url(encoded: string): Uint8Array {
  const binary = atob(encoded.replaceAll('-', '+').replaceAll('_', '/'));
  return new Uint8Array(binary.length).map((_, place) => binary.charCodeAt(place));
}

export const base64UrlOf = (text: string): string =>
  native?.from(text).toString('base64url') ?? base64UrlOfBytes(utf8Of(text));

/** Skips what is not Base64. */
export function textOfBase64Url(encoded: string): string {
  if (native) return native.from(encoded, 'base64url').toString();
  const digits = encoded
    .replace(/[^\w+/-]/g, '')
    .replaceAll('-', '+')
    .replaceAll('_', '/');
  const binary = atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits);
  // React Native has no TextDecoder.
  return binary.replace(/[\x80-\xff]+/g, (bytes) => {
    try {
      return decodeURIComponent(bytes.replace(/./g, (byte) => `%${byte.charCodeAt(0).toString(16)}`));
    } catch {
      return '\ufffd';
    }
  });
}
