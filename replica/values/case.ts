/** Texts without the difference between upper and lower case. */

/**
 * Equal for texts that differ only in case: `Straße` and `STRASSE`, too. Each character is folded by itself, so a part
 * of a text folds to a part of the folded text. Only the final sigma depends on its neighbours, and is replaced. The
 * lower case of the Turkish İ is an i with a second dot, which nobody types.
 */
export const foldCase = (text: string): string =>
  isAscii(text)
    ? text.toLowerCase()
    : text
        .toLowerCase()
        .toUpperCase()
        .toLowerCase()
        .replaceAll('ς', 'σ')
        .replace(/i\u0307+/g, 'i');

/** Equal for whole texts that differ only in case, or in how their accents are composed. */
export const foldWhole = (text: string): string =>
  isAscii(text) ? text.toLowerCase() : foldCase(text.normalize('NFD')).normalize('NFC');

export const isAscii = (text: string): boolean => !/[\u0080-\uffff]/.test(text);
