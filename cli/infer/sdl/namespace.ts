/** Keeps the SDL's names where definitions can have them, and finds free ones elsewhere. */
import {
  capitalised,
  enumerationTypes,
  reservedSingulars,
  rootFields,
  singularField,
  specifiedTypes,
  typeNames,
} from '../../../definitions/names.ts';
import { isReserved, pluralOf } from '../names.ts';
import type { PlannedCollection, Report } from './plan.ts';
import type { SchemaType } from './schema.ts';

const typeNameFor = (name: string): string => (/^[A-Za-z]/.test(name) ? capitalised(name) : `Row${name}`);

export class Namespace {
  readonly #taken = new Set(specifiedTypes);
  readonly #enumerations = new Map<string, string>();
  readonly #report: Report;

  constructor(report: Report) {
    this.#report = report;
  }

  /** Empty collections, by the names of their types in the SDL. */
  collections(types: readonly SchemaType[]): ReadonlyMap<SchemaType, PlannedCollection> {
    // `Form` derives the name `FormField`, so the longer name has to yield.
    const byLength = types.toSorted((one, other) => one.name.length - other.name.length);
    const collections = byLength.map((type) => [type, this.#collection(type)] as const);
    const places = new Map(types.map((type, at) => [type, at]));
    return new Map(collections.sort(([one], [other]) => (places.get(one) ?? 0) - (places.get(other) ?? 0)));
  }

  #collection({ name: wanted, node }: SchemaType): PlannedCollection {
    let type = typeNameFor(wanted);
    let name = pluralOf(wanted);
    for (let attempt = 1; !this.#takeCollection(type, name); attempt += 1) {
      // Another name for the collection is enough if only its root fields are taken.
      if (attempt > 1) type += 'Row';
      name = attempt === 1 ? `${name}List` : attempt === 2 ? pluralOf(type) : `rows${this.#taken.size}`;
    }
    if (type !== wanted)
      this.#report.hints.add(node, `A collection's type cannot be named ${wanted}, so it is ${type}.`);
    const plural = name === singularField(type) ? `all${type}` : undefined;
    return { name, type, plural, fields: new Map(), indexes: [], unique: [], access: new Map() };
  }

  #takeCollection(type: string, name: string): boolean {
    const singular = singularField(type);
    if (reservedSingulars.has(singular) || singular in Object.prototype) return false;
    const plural = name === singular ? `all${type}` : name;
    const types = Array.from(typeNames({ type, plural, fields: {} }), ([one]) => one);
    const roots = rootFields({ type, plural }).map(([one]) => `Query.${one}`);
    return this.#take([...types, ...roots, `collection ${name}`]);
  }

  enumeration(wanted: string): string {
    const known = this.#enumerations.get(wanted);
    if (known !== undefined) return known;
    let name = typeNameFor(wanted);
    while (!this.#take(enumerationTypes({ name }))) name += 'Value';
    this.#enumerations.set(wanted, name);
    return name;
  }

  /** @returns whether the types that a map derives from this name were free */
  takeMap(name: string): boolean {
    return this.#take(['', 'Input', 'Filter', 'Order', 'Increment'].map((ending) => `${name}${ending}`));
  }

  #take(names: readonly string[]): boolean {
    if (new Set(names).size < names.length) return false;
    if (names.some((name) => this.#taken.has(name))) return false;
    for (const name of names) this.#taken.add(name);
    return true;
  }
}

/** The name of a field, or another if the API reserves it. */
export function fieldNameIn(owner: SchemaType, wanted: string, isTop: boolean): string {
  return isReserved(wanted, isTop) ? unusedIn(owner, `${wanted}Value`) : wanted;
}

export function unusedIn(owner: SchemaType, wanted: string): string {
  let name = wanted;
  for (let number = 2; owner.fields.has(name); number += 1) name = `${wanted}${number}`;
  return name;
}
