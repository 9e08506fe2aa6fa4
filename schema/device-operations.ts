/** Tells the operation of a device which of its root fields runs. */
import { defaultFieldResolver, type GraphQLSchema } from 'graphql';
import type { Context } from '../resolvers/context.ts';

export function addDeviceOperations(schema: GraphQLSchema): void {
  for (const field of Object.values(schema.getMutationType()?.getFields() ?? {})) {
    const { resolve = defaultFieldResolver } = field;
    field.resolve = (source, args, context: Context, info) => {
      context.device?.enter(String(info.path.key));
      return resolve(source, args, context, info);
    };
  }
}
