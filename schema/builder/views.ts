/**
 * Views of one Pothos builder. All add to the same schema, and each reads names in its own way: so the code of the API
 * always says `'Order'` for the built-in type, while a custom resolver says `'Order'` for the type of its definitions.
 */
import {
  BaseTypeRef,
  type ConfigurableRef,
  type FieldMap,
  type InterfaceParam,
  MutationRef,
  ObjectRef,
  QueryRef,
  type SchemaTypes,
  SubscriptionRef,
} from '@pothos/core';
import { type ApiNames, fieldKey, nameKey } from '../../definitions/api-names.ts';
import { genericTypes } from '../../definitions/generic-names.ts';
import type { Root } from '../../definitions/names.ts';
import type { Builder } from './builder.ts';

type Store = Builder['configStore'];

/** Pothos looks names up late, but always in the store of the builder through which a field was added. */
function viewOf(builder: Builder, methods: Partial<Store>): Builder {
  const configStore: Store = Object.assign(Object.create(builder.configStore), methods);
  return Object.assign(Object.create(builder), { configStore });
}

function rootOf(type: unknown): Root | undefined {
  if (type instanceof QueryRef) return 'query';
  if (type instanceof MutationRef) return 'mutation';
  return type instanceof SubscriptionRef ? 'subscription' : undefined;
}

const isGeneric = (type: unknown): type is string => typeof type === 'string' && genericTypes.includes(type);

const translated = <Type>(type: Type, names: ApiNames) => (typeof type === 'string' ? names.builtIn(type) : type);

/** A type that is given as a string is the built-in one. */
function referringView(builder: Builder, names: ApiNames): Builder {
  const store = builder.configStore;
  return viewOf(builder, {
    getInputTypeRef: (type) => store.getInputTypeRef(translated(type, names)),
    getOutputTypeRef: (type) => store.getOutputTypeRef(translated(type, names)),
    addFields: (type, fields) =>
      store.addFields(typeof type === 'string' ? store.getOutputTypeRef(names.builtIn(type)) : type, fields),
    addTypeRef(ref) {
      // Pothos adds the interfaces when it builds the schema.
      ref.onConfig((config) => {
        if (config.kind !== 'Object') return;
        const interfaces = config.interfaces.map((type) => translated(type, names));
        if (interfaces.some((type, index) => type !== config.interfaces[index]))
          ref.updateConfig({ ...config, interfaces });
      });
      store.addTypeRef(ref);
    },
  });
}

const renamed = (fields: () => FieldMap, nameOf: (name: string) => string) => (): FieldMap =>
  Object.fromEntries(Object.entries(fields()).map(([name, field]) => [nameOf(name), field]));

/**
 * The builder for collections. Their generated types and fields get other names if custom resolvers have taken theirs.
 */
export function collectionsView(builder: Builder, names: ApiNames): Builder {
  const referring = referringView(builder, names);
  const store = referring.configStore;
  return viewOf(referring, {
    addTypeRef(ref) {
      ref.name = names.generated(ref.name);
      ref.updateConfig((config) => ({ ...config, name: ref.name }));
      store.addTypeRef(ref);
    },
    addFields(type, fields) {
      const nameOf = (name: string) => (type instanceof BaseTypeRef ? names.generated(name, type.name) : name);
      store.addFields(type, renamed(fields, nameOf));
    },
  });
}

/** For the generic API: besides, the types and fields that it adds yield to those of the user. */
export function builtInView(builder: Builder, names: ApiNames): Builder {
  const referring = referringView(builder, names);
  const store = referring.configStore;
  return viewOf(referring, {
    addTypeRef(ref) {
      ref.name = names.builtIn(ref.name);
      ref.updateConfig((config) => ({ ...config, name: ref.name }));
      store.addTypeRef(ref);
    },
    addFields(type, fields) {
      const root = rootOf(type);
      const nameOf = (name: string) => (isGeneric(type) ? names.builtInField(type, name) : names.builtIn(name, root));
      store.addFields(type, root || isGeneric(type) ? renamed(fields, nameOf) : fields);
    },
  });
}

/**
 * Runs the definitions' `extend` before anything else has a name.
 * @param documentTypes the names of the collections' types
 * @returns the keys of its types, and of its fields of root, generic and document types; and a function that adds the
 * fields of the first two
 */
export function runExtension(builder: Builder, documentTypes: readonly unknown[], extend: (builder: Builder) => void) {
  const store = builder.configStore;
  const held: Parameters<Store['addFields']>[] = [];
  const isHeld = (type: unknown) => rootOf(type) || isGeneric(type) || documentTypes.includes(type);
  extend(
    viewOf(builder, {
      addFields: (type, fields) => (isHeld(type) ? held.push([type, fields]) : store.addFields(type, fields)),
    }),
  );
  const made = held.map(([type, fields]) => ({ type, fields: fields() }));
  const fieldKeys = made.flatMap(({ type, fields }) =>
    Object.keys(fields).map((name) => (typeof type === 'string' ? fieldKey(type, name) : nameKey(name, rootOf(type)))),
  );
  const late = made.filter(({ type }) => rootOf(type) || isGeneric(type));
  for (const one of made) if (!late.includes(one)) store.addFields(one.type, () => one.fields);
  return {
    keys: [...store.typeConfigs.keys(), ...fieldKeys],
    addHeldFields() {
      for (const { type, fields } of late) store.addFields(type, () => fields);
    },
  };
}

/** Pothos takes the interfaces of a type where the type is made, which for a collection is not in `extend`. */
export function addInterface<Types extends SchemaTypes>(
  builder: PothosSchemaTypes.SchemaBuilder<Types>,
  type: string,
  implemented: InterfaceParam<Types>,
) {
  builder.configStore.onTypeConfig(type as ConfigurableRef<Types>, (_, ref) => {
    if (!(ref instanceof ObjectRef)) throw new Error(`implement: ${type} is not an object type`);
    ref.addInterfaces([implemented]);
  });
}
