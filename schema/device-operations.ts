/** Tells the operation of a device which of its root fields runs. */
import type { GraphQLResolveInfo, GraphQLSchema } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { effectCheckOf } from '../resolvers/effect-check.ts';
import { type Wrapper, wrapField } from './wrappers.ts';

const maySkip = ({ parentType, fieldName }: GraphQLResolveInfo): boolean =>
  parentType.getFields()[fieldName]?.extensions.maySkip === true;

const entering: Wrapper = {
  wrap: (resolve) => (source, args, context: Context, info) => {
    const responseKey = String(info.path.key);
    context.device?.enter(responseKey);
    const effects = effectCheckOf(context.device);
    if (effects && !maySkip(info)) effects.enter(responseKey);
    return resolve(source, args, context, info);
  },
  // graphql-js executes the mutations of devices.
  isPlanned: () => false,
};

export function addDeviceOperations(schema: GraphQLSchema): void {
  for (const field of Object.values(schema.getMutationType()?.getFields() ?? {})) wrapField(field, entering);
}
