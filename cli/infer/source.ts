/** Writes proposed fields as source text. Users' texts enter it only through `literal` and as checked names. */
import { printable } from '../../common/printable.ts';
import { genericRootFields, genericTypes } from '../../definitions/generic-names.ts';
import {
  enumerationTypes,
  liveCollectionType,
  nestedType,
  reservedSingulars,
  rootFields,
  singularField,
  specifiedTypes,
  typeNames,
} from '../../definitions/names.ts';
import { shown } from '../client/notation.ts';
import { type Code, laidOut, lineColumns, literal, named, objectOf } from './code.ts';
import { fieldNames, isDefinable, typeFor } from './names.ts';
import type { ProposedField, ProposedFields } from './survey.ts';

/** What a definitions file has already. */
export interface Surroundings {
  /** Its types and root fields. */
  readonly taken: readonly string[];
  /** The name by which it calls a function of the definition language. */
  readonly helper: (name: string) => string;
}

class Writer {
  readonly #taken: Set<string>;
  readonly #helper: Surroundings['helper'];

  constructor({ taken, helper }: Surroundings) {
    this.#taken = new Set([...taken, ...specifiedTypes]);
    this.#helper = helper;
  }

  collection(plural: string, fields: ProposedFields): Code {
    let type = typeFor(plural);
    const namesOf = () => [
      ...Array.from(typeNames({ type, plural, fields: {} }), ([name]) => name).filter((name) => name !== live),
      ...rootFields({ type, plural }).flatMap(([name], at) => (at === 0 ? [] : name)),
    ];
    const live = liveCollectionType({ plural });
    // The app's names would win, but its clients need the scalars, and may use the generic fields.
    const isAvoided = () =>
      [plural, ...reservedSingulars, ...genericRootFields].includes(singularField(type)) ||
      singularField(type) in Object.prototype ||
      ['', 'Insertion', 'Update'].some((ending) => `Live${type}${ending}` === live) ||
      (genericTypes.includes(type) && type !== 'Order');
    this.#taken.add(live);
    while (isAvoided() || !this.#take(namesOf())) type += 'Row';
    return named(plural, this.#call('collection', literal(type), this.#fields(fields, type, 'top')));
  }

  #take(names: readonly string[]): boolean {
    if (names.some((name) => this.#taken.has(name))) return false;
    for (const name of names) this.#taken.add(name);
    return true;
  }

  #call(helper: string, ...parts: readonly Code[]): Code {
    return { open: `${this.#helper(helper)}(`, parts, close: ')' };
  }

  #fields(fields: ProposedFields, type: string, place: 'top' | 'map' | 'list'): Code {
    const keys = fields.map(([key]) => key);
    const names = place === 'list' ? keys : fieldNames(keys, place === 'top');
    const members = fields.map(([key, field], at) => {
      const name = names[at] ?? key;
      const options = [
        ...(name === key ? [] : [`was: ${literal(key)}`]),
        // The schema shows no such key, and the name does not tell it.
        ...(/^field\d+$/.test(name) && name !== key ? [`description: ${literal(key)}`] : []),
      ];
      // The types of a map are called after its key if that can be a name.
      const stems = [name, key].map((each) => nestedType(type, each));
      return named(name, this.#field(field, stems, place === 'list', options.length > 0 ? [objectOf(options)] : []));
    });
    return objectOf(members);
  }

  /** @param stems of the names of its types: by its name, and by its key */
  #field(field: ProposedField, stems: readonly string[], isInList: boolean, options: readonly Code[]): Code {
    switch (field.kind) {
      case 'enumeration': {
        let [name = ''] = stems;
        while (genericTypes.includes(name) || !this.#take(enumerationTypes({ name }))) name += 'Value';
        const values = { open: '[', parts: field.values.map(literal), close: ']' };
        return this.#call(field.kind, literal(name), values, ...options);
      }
      case 'list':
        return this.#call(field.kind, this.#field(field.of, stems, true, []), ...options);
      case 'map': {
        const types = stems.flatMap((stem) => ['', 'Input', 'Filter', 'Order', 'Increment'].map((end) => stem + end));
        // Inside a list, a field cannot have `was`.
        const hasNames = !isInList || field.fields.every(([key]) => isDefinable(key) && !(key in Object.prototype));
        if (!hasNames || !this.#take(types)) return this.#call('json', ...options);
        const fields = this.#fields(field.fields, stems.findLast(isDefinable) ?? '', isInList ? 'list' : 'map');
        return this.#call(field.kind, fields, ...options);
      }
      default:
        return this.#call(field.kind, ...options);
    }
  }
}

/** @throws {Error} no definition can have the name */
function collectionCode(collection: string, fields: ProposedFields, surroundings: Surroundings): Code {
  if (isDefinable(collection)) return new Writer(surroundings).collection(collection, fields);
  const rule = 'has only the letters a to z, digits and _, and begins with no digit';
  throw new Error(`${shown(collection)} cannot be defined: import it into a collection whose name ${rule}`);
}

/** One member of `defineCollections({ … })`, without its indentation and its comma. @throws {Error} */
export const collectionSource = (collection: string, fields: ProposedFields, at: Surroundings, indent: string) =>
  laidOut(collectionCode(collection, fields, at), indent, lineColumns);

export const importSource = (helpers: readonly string[]): string =>
  `import ${laidOut(objectOf(helpers), '', "import  from 'tideline'".length)} from 'tideline';`;

/** A whole definitions file. @param comment lines without users' text that is not printable @throws {Error} */
export function definitionsSource(collection: string, fields: ProposedFields, comment: readonly string[] = []): string {
  const helpers = new Set(['defineCollections']);
  const helper = (name: string) => helpers.add(name) && name;
  const member = collectionSource(collection, fields, { taken: [], helper }, '  ');
  return `${comment.map((line) => `// ${printable(line)}\n`).join('')}${importSource([...helpers].sort())}

const collections = {
  ${member},
};

export default defineCollections(collections, { history: { days: 30 } });
`;
}
