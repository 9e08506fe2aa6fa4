/**
 * Media types by what the bytes say. What a client says counts where the bytes do not contradict it. file-type only
 * guesses, from a few bytes, and knows neither text nor what a container holds. No type makes an upload active content:
 * download-http.ts sees to that.
 */
import { lateImport } from '../../common/late-import.ts';
import { contentTypeOf, unknownContentType } from './given-names.ts';

export const loadFileTypes = lateImport(() => import('file-type'));

/** The first bytes of a file that are looked at: all that file-type needs for nearly all types. */
export const sampleBytes = 4_100;

/** The types of which files may look the same at their beginning, for each guess. */
const lookalikes: readonly (readonly [guess: RegExp, types: RegExp])[] = [
  [/^application\/xml$/, /[/+]x(?:ht)?ml$/],
  [/^application\/(?:zip|x-cfb)$/, /^(?:application|model)\//],
  [/^image\/tiff$/, /^image\/(?:dng|x-(?:adobe-dng|dcraw|canon-.+|nikon-.+|sony-.+|pentax-.+|samsung-.+))$/],
  [/^video\/(?:webm|matroska)$/, /^(?:audio|video)\/(?:webm|(?:x-)?matroska)$/],
  [/^(?:audio|video)\/(?:mp4|x-m4[av]|3gpp2?)$/, /^(?:audio|video)\/(?:mp4|(?:x-)?m4[abv]|3gpp2?)$/],
  [/\/ogg$/, /^(?:(?:audio|video|application)\/ogg|audio\/opus)$/],
  [/-asf$/, /^(?:audio|video)\/x-ms-wm[av]$/],
  // The tags at the beginning may be longer than the sample.
  [/^audio\/mpeg$/, /^audio\/(?:x-)?(?:aac|flac)$/],
];

/** The guesses that can be right for text. Others take its first letters for a signature: "BMW" for a bitmap. */
const textFormats = /^(?:text\/|application\/(?:xml|pdf|rtf|postscript|eps|pgp-encrypted)$)/;

/** Files of these families begin with bytes by which they are recognised; others may be text, which has none. */
const recognisable = /^(?:image|audio|video|font)\//;

/** Exceptions: they may begin with padding, or in the middle of a stream. */
const withoutSignature = /^(?:audio\/(?:mpeg|aac)|video\/(?:mpeg|mp2t|quicktime))$/;

/**
 * The media type of a file.
 * @param sample its first `sampleBytes` bytes
 * @param claimed the type that the client gave, in the form of `contentTypeOf`
 */
export async function mediaTypeOf(sample: Uint8Array, claimed: string): Promise<string> {
  const isText = looksLikeText(sample);
  if (claimed.startsWith('text/') && (isText || isPaddedText(sample))) return claimed;
  const guess = await guessOf(sample);
  if (guess === claimed) return claimed;
  if (guess !== undefined && (!isText || textFormats.test(guess))) {
    return lookalikes.some(([found, types]) => found.test(guess) && types.test(claimed)) ? claimed : guess;
  }
  const { supportedMimeTypes } = await loadFileTypes();
  const hasSignature = recognisable.test(claimed) && supportedMimeTypes.has(claimed);
  return hasSignature && (isText || !withoutSignature.test(claimed)) ? unknownContentType : claimed;
}

/** Of TIFF and BigTIFF, in both byte orders. file-type also wants the directory, which is mostly at the file's end. */
const tiffSignatures: ReadonlySet<string> = new Set(['49492a00', '4d4d002a', '49492b00', '4d4d002b']);

async function guessOf(sample: Uint8Array): Promise<string | undefined> {
  const { fileTypeFromBuffer } = await loadFileTypes();
  // It throws for some files whose headers go on beyond the sample.
  const found = await fileTypeFromBuffer(sample).catch(() => undefined);
  // Some of its types have a parameter, or capital letters.
  if (found !== undefined) return contentTypeOf(found.mime);
  return tiffSignatures.has(hexOf(sample, 4)) ? 'image/tiff' : undefined;
}

const encodingsByMark: ReadonlyMap<string, string> = new Map([
  ['fffe', 'utf-16le'],
  ['feff', 'utf-16be'],
]);

/** The control characters that text has: tab, line ends, form feed, the end of a file of DOS, and escape. */
const controlsOfText: ReadonlySet<string> = new Set('\t\n\v\f\r\x1a\x1b');

/** Text in any encoding has no other control characters. Source: WHATWG, MIME Sniffing, "binary data byte". */
function looksLikeText(sample: Uint8Array): boolean {
  const encoding = encodingsByMark.get(hexOf(sample, 2));
  try {
    const text = new TextDecoder(encoding ?? 'utf-8', { fatal: encoding !== undefined }).decode(sample, {
      stream: true,
    });
    // Read as UTF-16, UTF-32 has zeros between its characters.
    const characters = encoding === undefined ? text : text.replaceAll('\0', '');
    return Array.from(characters).every((character) => character >= ' ' || controlsOfText.has(character));
  } catch {
    return false;
  }
}

/** Exports of fixed width fill their fields with zeros. So does tar, which is why only a client can call this text. */
function isPaddedText(sample: Uint8Array): boolean {
  const rest = sample.filter((byte) => byte !== 0);
  return rest.length > sample.length / 2 && looksLikeText(rest);
}

const hexOf = (sample: Uint8Array, bytes: number): string => Buffer.from(sample.subarray(0, bytes)).toString('hex');
