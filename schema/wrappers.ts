/**
 * Wrappers of resolvers that only some operations need. graphql-js calls the whole of a field's resolver. A plan knows
 * its operation, so it leaves out the wrappers that would do nothing there.
 */
import { defaultFieldResolver, type FieldNode, type GraphQLObjectType } from 'graphql';

type Field = ReturnType<GraphQLObjectType['getFields']>[string];

/** Takes any context, as the fields of a built schema do. */
export type Resolver = NonNullable<Field['resolve']>;

export interface Wrapper {
  wrap(resolve: Resolver): Resolver;
  /** Whether a plan needs it for this selection of the field. By default, each does. */
  isPlanned?(node: FieldNode): boolean;
}

const layers = new WeakMap<Resolver, { readonly inner: Resolver; readonly wrapper: Wrapper }>();

export function wrapField(field: Field, wrapper: Wrapper): void {
  const { resolve: inner = defaultFieldResolver } = field;
  field.resolve = wrapper.wrap(inner);
  layers.set(field.resolve, { inner, wrapper });
}

/** A resolver that a plugin has wrapped stays whole. */
export function plannedResolver(resolve: Resolver, node: FieldNode): Resolver {
  const layer = layers.get(resolve);
  if (layer === undefined) return resolve;
  const inner = plannedResolver(layer.inner, node);
  if (layer.wrapper.isPlanned?.(node) === false) return inner;
  return inner === layer.inner ? resolve : layer.wrapper.wrap(inner);
}
