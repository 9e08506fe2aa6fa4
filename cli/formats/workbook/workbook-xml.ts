/** Reads the few things in a workbook's XML that the library does not report. */

/** The opening tags, with any prefix. */
export const tagsOf = (xml: string, name: string): readonly string[] =>
  xml.match(new RegExp(`<(?:\\w+:)?${name}(?=[\\s/>])(?:"[^"<]*"|[^"<>])*>`, 'g')) ?? [];

/** Entities stay as they are. */
export const attributeOf = (tag: string, name: string): string | undefined =>
  new RegExp(`[\\s:]${name}=(["'])(.*?)\\1`).exec(tag)?.[2];

/** The library keeps line ends as they are written, against XML 1.0, section 2.11. */
export const withLineFeeds = (xml: string): string => xml.replace(/\r\n?/g, '\n');

/** @param name of an element that has a closing tag */
export const withChildren = (xml: string, name: string, children: readonly string[]): string =>
  xml.replace(new RegExp(`</(?:\\w+:)?${name}\\s*>`), (end) => `${children.join('')}${end}`);

/** The library drops the text of CDATA sections. */
export const withoutCdata = (xml: string): string =>
  xml.replace(/<!\[CDATA\[(.*?)(?:\]\]>|$)/gs, (_, text: string) =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
  );
