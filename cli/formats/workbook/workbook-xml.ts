/** Reads the few things in a workbook's XML that the library does not report. */

/** The opening tags, with any prefix. */
export const tagsOf = (xml: string, name: string): readonly string[] =>
  xml.match(new RegExp(`<(?:\\w+:)?${name}(?=[\\s/>])(?:"[^"<]*"|[^"<>])*>`, 'g')) ?? [];

/** Entities stay as they are. */
export const attributeOf = (tag: string, name: string): string | undefined =>
  new RegExp(`[\\s:]${name}=(["'])(.*?)\\1`).exec(tag)?.[2];

/** The library drops the text of CDATA sections. */
export const withoutCdata = (xml: string): string =>
  xml.replace(/<!\[CDATA\[(.*?)(?:\]\]>|$)/gs, (_, text: string) =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
  );
