/**
 * Who gets a name that several want. docs/guide/upgrades.md, "Names". Names of the definitions and of custom resolvers
 * come first. Derived names and then built-in ones rank last, because a release adds to them.
 */
import { invariant } from '../common/invariant.ts';
import type { CollectionDefinition } from './definitions.ts';
import { genericRootFields, genericTypes } from './generic-names.ts';
import {
  capitalised,
  type DerivedNames,
  derivedNames,
  enumerationsIn,
  enumerationTypes,
  type Root,
  rootFields,
  typeNames,
} from './names.ts';

/**
 * Built-in names that keep their place, as clients used them beside definitions from which later releases derive them.
 */
const olderThanDerived: ReadonlySet<string> = new Set([
  'FieldConflict',
  'IdsPayload',
  'mutation.upsertMany',
  'mutation.updateMany',
  'mutation.removeMany',
]);

/** `BuiltInOrder` for `Order`, `builtInChanges` for `changes`. */
export function otherName(prefix: 'builtIn' | 'derived', name: string): string {
  return `${name === capitalised(name) ? capitalised(prefix) : prefix}${capitalised(name)}`;
}

/** A type is known by its name, a root field as `query.people`. */
export const nameKey = (name: string, root?: Root): string => (root === undefined ? name : `${root}.${name}`);

/** A field of another type is known as `Document.creators`. */
export const fieldKey = (type: string, name: string): string => `${type}.${name}`;

export class ApiNames {
  readonly #taken: Set<string>;
  readonly #derived = new Map<string, DerivedNames>();

  /** @param ofCustomResolvers the keys of the types and fields that custom resolvers add */
  constructor(collections: readonly CollectionDefinition[], ofCustomResolvers: Iterable<string>) {
    this.#taken = new Set([...ofCustomResolvers, ...collections.flatMap(keysOf)]);
    // By name, so that the order in the file does not matter.
    for (const definition of collections.toSorted((one, other) => (one.name < other.name ? -1 : 1))) {
      const names = derivedNames(definition, (name, ...roots) => this.#take(name, roots));
      this.#derived.set(definition.name, names);
    }
  }

  /** The name in the schema of a built-in type, or with `root` of a built-in root field. Other names stay. */
  builtIn = (name: string, root?: Root): string => {
    if (!(root === undefined ? genericTypes : genericRootFields).includes(name)) return name;
    let free = name;
    while (this.#taken.has(nameKey(free, root))) free = otherName('builtIn', free);
    return free;
  };

  /** The name in the schema of a field that the generic API adds to one of its types. */
  builtInField(type: string, name: string): string {
    return this.builtIn(type) === type && this.#taken.has(fieldKey(type, name)) ? otherName('builtIn', name) : name;
  }

  /** @param collection the name of a defined collection */
  derived(collection: string): DerivedNames {
    const names = this.#derived.get(collection);
    invariant(names !== undefined, 'each defined collection has derived names');
    return names;
  }

  /** A further derived name of a type, which the caller takes. */
  takeType(wanted: string): string {
    return this.#take(wanted, []);
  }

  #take(wanted: string, roots: readonly Root[]): string {
    const keys = roots.length === 0 ? [wanted] : roots.map((root) => nameKey(wanted, root));
    if (keys.some((key) => this.#taken.has(key) || olderThanDerived.has(key)))
      return this.#take(otherName('derived', wanted), roots);
    for (const key of keys) this.#taken.add(key);
    return wanted;
  }
}

const keysOf = (definition: CollectionDefinition): readonly string[] => [
  ...Array.from(typeNames(definition), ([name]) => name),
  ...[...enumerationsIn(definition.fields)].flatMap(([enumeration]) => enumerationTypes(enumeration)),
  ...rootFields(definition).flatMap(([name, ...roots]) => roots.map((root) => nameKey(name, root))),
];
