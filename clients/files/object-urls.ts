/** URLs under which a page can show a file's bytes. */

/** A page would run the scripts of other types, HTML and SVG among them, as its own. */
const harmlessTypes = /^(?:image\/(?!svg)[^+]+|audio\/[^+]+|video\/[^+]+|text\/plain|application\/pdf)$/;

/** The URL of any other type is a download. The caller must revoke it. */
export const objectUrlOf = (blob: Blob, type = blob.type): string =>
  URL.createObjectURL(blob.slice(0, blob.size, harmlessTypes.test(type) ? type : 'application/octet-stream'));

export const svgType = 'image/svg+xml';

/** An `<img>` shows an SVG only under its own type. A data URL has no origin, so its scripts cannot act as the page. */
export const svgUrlOf = async (blob: Blob): Promise<string> =>
  `data:${svgType},${encodeURIComponent(await blob.text())}`;
