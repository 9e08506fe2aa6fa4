/** graphql-js reads inherited members too, so it would find a field such as `constructor` in every variable. */
import { type GraphQLSchema, isInputObjectType } from 'graphql';
import { memoized } from '../common/memoized.ts';

const hasInheritedName = memoized((schema: GraphQLSchema) =>
  Object.values(schema.getTypeMap()).some(
    (type) => isInputObjectType(type) && Object.keys(type.getFields()).some((name) => name in Object.prototype),
  ),
);

/** The same JSON, in which no object inherits the name of an input field. */
export const withOwnMembers = <Json>(json: Json, schema: GraphQLSchema): Json =>
  hasInheritedName(schema) ? bare(json) : json;

/** The casts hold because only prototypes change. Files and long numbers are of classes, and stay as they are. */
function bare<Json>(json: Json): Json {
  if (Array.isArray(json)) return json.map(bare) as Json;
  if (typeof json !== 'object' || json === null || Object.getPrototypeOf(json) !== Object.prototype) return json;
  const members = Object.entries(json).map(([name, member]) => [name, bare(member)]);
  return Object.setPrototypeOf(Object.fromEntries(members), null) as Json;
}
