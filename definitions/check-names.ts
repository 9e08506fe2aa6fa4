/** Checks that no two definitions add a type or a root field of the same name to the schema. */
import type { CollectionDefinition, EnumerationDefinition } from './definitions.ts';
import { enumerationsIn, enumerationTypes, rootFields, specifiedTypes, typeNames } from './names.ts';

/** The owners of names, by name. */
class Owners {
  readonly #owners: Map<string, string>;
  readonly #what: string;
  readonly #faults: string[];

  /** @param what is named: `type` */
  constructor(what: string, reserved: readonly string[], faults: string[]) {
    this.#what = what;
    this.#owners = new Map(reserved.map((name) => [name, 'GraphQL itself']));
    this.#faults = faults;
  }

  add(name: string, owner: string): void {
    const taken = this.#owners.get(name);
    if (taken === undefined) this.#owners.set(name, owner);
    else this.#faults.push(`${owner}: its ${this.#what} ${name} is taken by ${taken}: rename one of them`);
  }
}

export function checkNames(collections: readonly CollectionDefinition[], faults: string[]): void {
  const types = new Owners('type', specifiedTypes, faults);
  const fields = new Owners('root field', [], faults);
  const enumerations = new Map<string, { readonly values: string; readonly place: string }>();
  const addEnumeration = (enumeration: EnumerationDefinition, place: string) => {
    const values = enumeration.values.join(', ');
    const known = enumerations.get(enumeration.name);
    if (known === undefined) {
      enumerations.set(enumeration.name, { values, place });
      for (const name of enumerationTypes(enumeration)) types.add(name, place);
    } else if (known.values !== values) {
      faults.push(`${place}: ${enumeration.name} has other values than in ${known.place}: rename one of them`);
    }
  };
  for (const definition of collections) {
    const owner = `collection ${JSON.stringify(definition.name)}`;
    const placeOf = (field: string) => (field === '' ? owner : `${owner}, field ${field}`);
    for (const [name, field] of typeNames(definition)) types.add(name, placeOf(field));
    for (const [enumeration, field] of enumerationsIn(definition.fields)) addEnumeration(enumeration, placeOf(field));
    for (const [name] of rootFields(definition)) fields.add(name, owner);
  }
}
