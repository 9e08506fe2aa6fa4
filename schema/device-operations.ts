/** Tells the operation of a device which of its root fields runs. */
import type { GraphQLSchema } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { type Wrapper, wrapField } from './wrappers.ts';

const entering: Wrapper = {
  wrap: (resolve) => (source, args, context: Context, info) => {
    context.device?.enter(String(info.path.key));
    return resolve(source, args, context, info);
  },
  // graphql-js executes the mutations of devices.
  isPlanned: () => false,
};

export function addDeviceOperations(schema: GraphQLSchema): void {
  for (const field of Object.values(schema.getMutationType()?.getFields() ?? {})) wrapField(field, entering);
}
