/**
 * How the website's search indexes and ranks the sections of pages.
 *
 * VitePress sends the functions in these options to the browser as source text. So a function that runs there can use
 * nothing outside its own body. `extractField` runs only in the build.
 */
import type { DefaultTheme } from 'vitepress';
import { searchWords } from './search-words.ts';

/** VitePress passes all options on to MiniSearch, but its type leaves out the lists of fields. */
type SearchOptions = NonNullable<DefaultTheme.LocalSearchOptions['miniSearch']> & {
  readonly options: { readonly fields: readonly string[]; readonly storeFields: readonly string[] };
};

/** What VitePress knows of a section. Its id is its address, such as `/docs/guide/files.html#upload-a-file`. */
interface Section {
  readonly id: string;
  readonly title: string;
  /** The headings above the section's own. The first section of a page has none. */
  readonly titles: readonly string[];
  readonly text: string;
}

/** A part of the contents, and the addresses of its pages without an extension. */
export interface Part {
  readonly name: string;
  readonly pages: readonly string[];
}

/** A guide answers more questions than a table of the reference does. Pages outside the contents come last. */
const weights = { guide: 1, reference: 0.4, other: 0.1 };

const pageOf = ({ id }: Section): string => id.replace(/\.html(#.*)?$/, '');

function weightOf(section: Section, parts: readonly Part[]): number {
  const page = pageOf(section);
  const part = parts.find(({ pages }) => pages.includes(page));
  if (part === undefined || !page.startsWith('/docs/')) return weights.other;
  return part.name === 'Reference' ? weights.reference : weights.guide;
}

/** These pages define names in capitals, such as STORAGE_FAILED, which many other pages only mention. */
const definingPages = ['guide/errors', 'guide/configuration'];

/** The first section stands for the page. It gets the title again, so that title and search words add up. */
function wordsOf({ title, titles, text }: Section, page: string): string {
  const words = searchWords[page];
  if (titles.length === 0 && words !== undefined) return `${title} ${words}`;
  const names = definingPages.includes(page) ? text.match(/\b[A-Z]+_[A-Z_]+\b/g) : null;
  return names?.join(' ') ?? '';
}

/** Drops the words that any question has, and the endings that would keep "uploading images" from "upload an image". */
function processTerm(term: string): string | null {
  const word = term.toLowerCase();
  const filler = /^(an?|the|how|what|do|does|can|is|are|i|my|your?|it|to|of|in|on|for|from|with|after|and|us(e|ing))$/;
  if (filler.test(word)) return null;
  return word.replace(/(?<=..)ies$/, 'y').replace(/(?<=...)(ing|ed|es|e|(?<!s)s)$/, '');
}

export const searchOptionsFor = (parts: readonly Part[]): SearchOptions => ({
  options: {
    fields: ['title', 'titles', 'text', 'words'],
    storeFields: ['title', 'titles', 'weight'],
    extractField(section: Section, field: string) {
      const words = wordsOf(section, pageOf(section).replace('/docs/', ''));
      return { ...section, words, weight: weightOf(section, parts) }[field];
    },
    // The underscore keeps a name such as STORAGE_FAILED in one piece.
    tokenize: (text) => text.split(/[^\p{L}\p{N}_]+/u),
    processTerm,
  },
  searchOptions: {
    boost: { words: 5, title: 2, titles: 1, text: 1 },
    // The default ranks short sections first, which would punish a page for having many search words.
    bm25: { k: 1.2, b: 0.3, d: 0.5 },
    boostDocument: (_id, _term, stored) => Number(stored?.weight),
    weights: { prefix: 0.15, fuzzy: 0.3 },
    // Only the last word may be unfinished, and a short word with one typo is usually another word.
    prefix: (_term, index, terms) => index === terms.length - 1,
    fuzzy: (term) => (term.length > 4 ? 0.2 : false),
  },
});
