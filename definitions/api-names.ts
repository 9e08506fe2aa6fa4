/**
 * Who gets a name that several want. docs/guide/names.md. Names of the definitions and of custom
 * resolvers come first. Derived names and then built-in ones rank last, because a release adds to them.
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
  idField,
  idsField,
  otherName,
  type Root,
  rootFields,
  shownNames,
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

/** A type is known by its name, a root field as `query.people`. */
export const nameKey = (name: string, root?: Root): string => (root === undefined ? name : `${root}.${name}`);

/** A field of another type is known as `Document.creators`. */
export const fieldKey = (type: string, name: string): string => `${type}.${name}`;

export class ApiNames {
  readonly #taken: Set<string>;
  readonly #derived = new Map<string, DerivedNames>();
  /**
   * The replacements of generated names that custom resolvers have taken, by names such as `ChatEdge`, `Query.chats` or
   * `Chat.messages`.
   */
  readonly #yielded = new Map<string, { readonly collection: string; readonly name: string }>();

  /** @param ofCustomResolvers the keys of the types and fields that custom resolvers add */
  constructor(collections: readonly CollectionDefinition[], ofCustomResolvers: Iterable<string>) {
    const custom = new Set(ofCustomResolvers);
    this.#taken = new Set([...custom, ...collections.flatMap(keysOf)]);
    // By name, so that the order in the file does not matter.
    for (const definition of collections.toSorted((one, other) => (one.name < other.name ? -1 : 1))) {
      const names = derivedNames(definition, (name, ...roots) => this.#take(name, roots));
      this.#derived.set(definition.name, names);
      this.#yield(definition, custom);
    }
  }

  /** The name in the schema of a type of a collection, or with `type` of a field that a collection generates there. */
  generated(name: string, type?: string): string {
    return this.#yielded.get(type === undefined ? name : fieldKey(type, name))?.name ?? name;
  }

  /** The names in the schema of a collection's own types. */
  typesOf(definition: CollectionDefinition): readonly string[] {
    return Array.from(typeNames(definition), ([name]) => this.generated(name));
  }

  /** @see Manifest.renamed */
  renamedOf(collections: ReadonlySet<string>): Readonly<Record<string, string>> | undefined {
    const entries = [...this.#yielded].filter(([, { collection }]) => collections.has(collection));
    return entries.length === 0 ? undefined : Object.fromEntries(entries.map(([key, { name }]) => [key, name]));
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

  #yield(definition: CollectionDefinition, custom: ReadonlySet<string>): void {
    const { name: collection, type } = definition;
    const rename = (key: string, name: string) => this.#yielded.set(key, { collection, name });
    // Several collections may share an enumeration, which is renamed only once.
    for (const name of yieldingTypes(definition))
      if (custom.has(name) && !this.#yielded.has(name)) rename(name, this.takeType(name));
    for (const [name, ...roots] of rootFields(definition))
      for (const root of roots)
        if (custom.has(nameKey(name, root))) rename(fieldKey(capitalised(root), name), this.#take(name, [root]));
    for (const name of yieldingFields(definition))
      if (custom.has(fieldKey(type, name))) rename(fieldKey(type, name), otherName('derived', name));
  }

  #take(wanted: string, roots: readonly Root[]): string {
    const keys = roots.length === 0 ? [wanted] : roots.map((root) => nameKey(wanted, root));
    if (keys.some((key) => this.#taken.has(key) || olderThanDerived.has(key)))
      return this.#take(otherName('derived', wanted), roots);
    for (const key of keys) this.#taken.add(key);
    return wanted;
  }
}

const generatedTypes = (definition: CollectionDefinition): readonly string[] => [
  ...Array.from(typeNames(definition), ([name]) => name),
  ...[...enumerationsIn(definition.fields)].flatMap(([enumeration]) => enumerationTypes(enumeration)),
];

/** The type of the documents keeps its name, because an app's type of that name shows them. */
const yieldingTypes = (definition: CollectionDefinition): readonly string[] =>
  generatedTypes(definition).filter((name) => name !== definition.type);

const keysOf = (definition: CollectionDefinition): readonly string[] => [
  ...generatedTypes(definition),
  ...rootFields(definition).flatMap(([name, ...roots]) => roots.map((root) => nameKey(name, root))),
];

/** The fields that the type of a collection may have, but for `_id`, by which devices know a document. */
const yieldingFields = ({ fields, referencedBy = [] }: CollectionDefinition): readonly string[] => [
  'id',
  'conflicts',
  'document',
  ...referencedBy.map(({ name }) => name),
  ...Object.entries(fields)
    .flatMap(([key, field]) => shownNames(key, field))
    .flatMap(({ name }) => [name, idField(name), idsField(name)]),
];
