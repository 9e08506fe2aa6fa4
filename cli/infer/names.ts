/** GraphQL names for users' texts, which may be in any script. */
import { documentLimits } from '../../common/limits/documents.ts';
import { capitalised, reservedFields } from '../../definitions/names.ts';
import type { Path } from '../../replica/values/keypath.ts';

const pairs = (letters: string, spellings: string) =>
  spellings.split(' ').map((spelling, at) => [letters.charAt(at), spelling.replace('-', '')] as const);

/** Latin letters that Unicode does not decompose, Cyrillic and Greek. Other scripts need a dictionary. */
const latin: ReadonlyMap<string, string> = new Map([
  ...pairs('ßæœøđðþłı', 'ss ae oe o d d th l i'),
  ...pairs('абвгдежзиклмнопрстуфхцчшщ', 'a b v g d e zh z i k l m n o p r s t u f kh ts ch sh shch'),
  ...pairs('ъыьэюяієґђјљњћџ', '- y - e yu ya i ye g dj j lj nj c dz'),
  ...pairs('αβγδεζηθικλμνξοπρσςτυφχψω', 'a v g d e z i th i k l m n x o p r s s t y f ch ps o'),
]);

/** `Größe (cm)` has `grosse` and `cm`, `userID` has `user` and `id`. */
const wordsOf = (text: string): readonly string[] =>
  text
    .normalize('NFKD')
    .replace(/[\p{M}'’]/gu, '')
    .replace(/(\p{Ll})(\p{Lu})|([\p{Lu}\d])(\p{Lu}\p{Ll}{2})/gu, '$1$3 $2$4')
    .toLowerCase()
    .replace(/\P{ASCII}/gu, (letter) => latin.get(letter) ?? ' ')
    .match(/[a-z0-9]+/g) ?? [];

/** Leaves room for a number, as in `cars_2`. */
const longestName = documentLimits.collectionCharacters - 10;

const camelCase = ([first = '', ...others]: readonly string[]): string =>
  `${first}${others.map(capitalised).join('')}`.slice(0, longestName);

/** `Sales 2024.csv.gz` becomes `Sales_2024`. A definition may need another name. */
export function collectionNameOf(fileName: string): string {
  const stem = fileName
    .normalize()
    .replace(/(\.\w{1,6})?(\.gz)?$/i, '')
    .slice(0, longestName);
  return stem.replace(/[^\p{L}\p{M}\p{N}_-]+/gu, '_').replace(/^_+|_+$/g, '') || 'imported';
}

export const isDefinable = (collection: string): boolean =>
  /^(?!__)[A-Za-z_]\w*$/.test(collection) && collection.length <= documentLimits.collectionCharacters;

/** The keys that APIs put around any list, as in `data.users.nodes`. */
const wrappingKey = /^(?:data|items|nodes|edges|results?|rows|records|docs|documents|values?|hits)$/i;

/** A name that a definition can have: `seattle-weather.csv` becomes `seattleWeather`, `2024 data.csv` `data2024`. */
export function collectionFor(fileName: string, list: Path = []): string {
  // A file may have several lists, which must not end in one collection.
  const key = list.findLast((one) => !wrappingKey.test(one));
  const stem = collectionNameOf(key === undefined ? fileName : `${key}.json`);
  if (isDefinable(stem) && !(stem in Object.prototype)) return stem;
  const words = wordsOf(stem);
  const first = words.findIndex((word) => /^[a-z]/.test(word));
  const name = camelCase(first === -1 ? ['imported', ...words] : [...words.slice(first), ...words.slice(0, first)]);
  return name in Object.prototype ? `${name}Rows` : name;
}

const singulars: readonly (readonly [RegExp, string])[] = [
  [/(menu|sku|[cg]pu)s$/, '$1'],
  [/(news|series|species|ss|us|is)$/, '$1'],
  [/people$/, 'person'],
  [/(mov|cook|calor)ies$/, '$1ie'],
  [/(..)ies$/, '$1y'],
  [/(ss|x|sh|[^a]ch|tus)es$/, '$1'],
  [/(..)s$/, '$1'],
];

/** `Airport` for `airports`. */
export function typeFor(collection: string): string {
  const words = wordsOf(collection);
  const last = words.at(-1) ?? '';
  const [ending, singular] = singulars.find(([pattern]) => pattern.test(last)) ?? [/$/, ''];
  const name = capitalised(camelCase([...words.slice(0, -1), last.replace(ending, singular)]));
  return /^[A-Z]/.test(name) ? name : `Row${name}`;
}

const plurals: readonly (readonly [RegExp, string])[] = [
  [/([Pp])erson$/, '$1eople'],
  [/([Cc])hild$/, '$1hildren'],
  [/([^aeiou])y$/, '$1ies'],
  [/(ss|us|x|z|sh|ch)$/, '$1es'],
  [/s?$/, 's'],
];

/** `orderItems` for `OrderItem`, `smsLogs` for `SMSLog`. A name that looks like a plural stays as it is. */
export function pluralOf(type: string): string {
  const name = type.replace(/^[A-Z]+?(?=[A-Z][a-z]|[^A-Z]|$)/, (capitals) => capitals.toLowerCase());
  const [ending, plural] = plurals.find(([pattern]) => pattern.test(name)) ?? [/$/, 's'];
  return name.replace(ending, plural).slice(0, longestName);
}

/** Clients' objects inherit some names, and the API uses others in documents and their groups. */
export const isReserved = (name: string, isTop: boolean): boolean =>
  name in Object.prototype || name === 'toJSON' || (isTop && (reservedFields.has(name) || name === 'conflicts'));

/**
 * The name of each key. None is another key, so that each name means one field in every API.
 * @param isTop whether they are those of a document, and not of a map
 */
export function fieldNames(keys: readonly string[], isTop: boolean): readonly string[] {
  const taken = new Set(keys);
  return keys.map((key, at) => {
    const words = camelCase(wordsOf(key)) || `field${at + 1}`;
    const usual = /^\d/.test(words) ? `_${words}` : words;
    const wanted = !isReserved(usual, isTop) ? usual : usual === 'id' ? 'sourceId' : `${usual}Value`;
    if (wanted === key) return key;
    let name = wanted;
    for (let number = 2; taken.has(name); number += 1) name = `${wanted}${number}`;
    taken.add(name);
    return name;
  });
}
