/** Tells the operation of a device which of its mutations runs. One in a namespace has a key such as `tasks.add`. */
import { type GraphQLResolveInfo, type GraphQLSchema, responsePathAsArray } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { effectCheckOf } from '../resolvers/effect-check.ts';
import { mutationFields } from './mutation-fields.ts';
import { type Wrapper, wrapField } from './wrappers.ts';

const maySkip = ({ parentType, fieldName }: GraphQLResolveInfo): boolean =>
  parentType.getFields()[fieldName]?.extensions.maySkip === true;

const entering: Wrapper = {
  wrap: (resolve) => (source, args, context: Context, info) => {
    const responseKey = responsePathAsArray(info.path).join('.');
    context.device?.enter(responseKey);
    const effects = effectCheckOf(context.device);
    if (effects === undefined) return resolve(source, args, context, info);
    if (!maySkip(info)) effects.enter(responseKey);
    const end = effects.follow(responseKey, info.returnType);
    const value = resolve(source, args, context, info);
    return value instanceof Promise ? value.then(end) : end(value);
  },
  // graphql-js executes the mutations of devices.
  isPlanned: () => false,
};

export function addDeviceOperations(schema: GraphQLSchema): void {
  for (const { field } of mutationFields(schema)) wrapField(field, entering);
}
