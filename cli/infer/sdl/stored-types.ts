/** Guesses which object types of a plain SDL are stored as documents. */
import { fieldsOf, type Schema, type SchemaField, type SchemaType } from './schema.ts';

const pageName = /(?:Connection|Edge|PageInfo)$/;
const payloadName = /(?:Payload|Response|Result|Output|Error|Success)$/;
const pagingField = /count|total|cursor|^has[A-Z]|page|token|offset|limit|^(?:next|prev)|^(?:ok|success|errors?)$/i;

const pagingArgument = /^(?:first|last|skip|take|limit|offset|page|cursor|after)$/;

const hasWrapperName = ({ name }: SchemaType): boolean => pageName.test(name) || payloadName.test(name);

export const idFieldOf = (type: SchemaType): SchemaField | undefined => type.fields.get('id') ?? type.fields.get('_id');

const isRoot = ({ roots }: Schema, { name }: SchemaType): boolean => Object.values(roots).includes(name);

export function objectTypeOf(schema: Schema, field: SchemaField): SchemaType | undefined {
  const type = schema.types.get(field.type);
  return type?.kind === 'object' && !isRoot(schema, type) ? type : undefined;
}

/** Some APIs give a page an id for the client's cache, as in `feed(skip: Int): Feed`. */
function isPagedByQuery({ types, roots }: Schema, { name }: SchemaType): boolean {
  const isPaged = ({ parameters }: SchemaField) => parameters.some((one) => pagingArgument.test(one.name));
  return fieldsOf(types.get(roots.query)).some((query) => query.type === name && query.lists === 0 && isPaged(query));
}

/** The field with the rows of a connection, an edge or a page; undefined for any other type. */
function contentOf(schema: Schema, type: SchemaType): SchemaField | undefined {
  if (idFieldOf(type) !== undefined && !isPagedByQuery(schema, type)) return undefined;
  const relay = type.fields.get('nodes') ?? type.fields.get('edges') ?? type.fields.get('node');
  if (relay !== undefined) return relay;
  const [content, other] = fieldsOf(type).filter((field) => {
    const isRows = field.lists > 0 && objectTypeOf(schema, field) !== undefined && !/^errors$/.test(field.name);
    return isRows || (field !== idFieldOf(type) && !pagingField.test(field.name));
  });
  if (content === undefined || other !== undefined) return undefined;
  // One list alone may be an embedded object, as in `Menu { entries }`.
  if (type.fields.size === 1 && !/(?:List|Page)$/.test(type.name) && !hasWrapperName(type)) return undefined;
  return content.lists > 0 && objectTypeOf(schema, content) !== undefined ? content : undefined;
}

/** What a field leads to, through a connection and its edges. */
export function rowsOf(schema: Schema, field: SchemaField): { readonly type: string; readonly isPaged: boolean } {
  const inside = (outer: SchemaField) => {
    const type = objectTypeOf(schema, outer);
    return (type && contentOf(schema, type)) ?? outer;
  };
  const content = inside(inside(field));
  return { type: content.type, isPaged: content !== field };
}

/** Whether the type only carries other values to a client. */
export function isWrapper(schema: Schema, type: SchemaType): boolean {
  if (isRoot(schema, type) || contentOf(schema, type) !== undefined) return true;
  return idFieldOf(type) === undefined && hasWrapperName(type);
}

export function storedTypes(schema: Schema): readonly SchemaType[] {
  const objects = [...schema.types.values()].filter(({ kind }) => kind === 'object');
  const queries = fieldsOf(schema.types.get(schema.roots.query));
  const fetched = new Set(queries.flatMap((query) => fetchedBy(schema, query)));
  const readFields = objects.flatMap((type) => (isRoot(schema, type) ? [] : fieldsOf(type)));
  const read = new Set([...queries, ...readFields].map(({ type }) => type));
  return objects.filter((type) => {
    if (isWrapper(schema, type)) return false;
    if (idFieldOf(type) === undefined) return fetched.has(type.name);
    // `DeletePostPayload { id }` has an id, while `TestResult` is stored if a query can read it.
    return read.has(type.name) || !payloadName.test(type.name);
  });
}

/** The type that a query lists, or finds by one of the type's fields. */
function fetchedBy(schema: Schema, query: SchemaField): readonly string[] {
  const { type, isPaged } = rowsOf(schema, query);
  const findsOne = query.parameters.some(({ name }) => schema.types.get(type)?.fields.has(name));
  return isPaged || query.lists > 0 || findsOne ? [type] : [];
}
