const { charCodeAt } = String.prototype;

/**
 * As `text.charCodeAt(index)`, for loops over texts from everywhere. V8 has a dozen representations of strings. Once
 * a loop has met five of them, it looks up `charCodeAt` and `length` anew for each character; so read `length`
 * before the loop, too.
 */
export const codeUnitAt = (text: string, index: number): number => charCodeAt.call(text, index);
