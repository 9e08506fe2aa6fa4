/** Proposes collections for an SDL that the app will serve as its `typeDefs`. It grants no access. */

import { capitalised, idField, idsField } from '../../../definitions/names.ts';
import { withoutId } from '../../client/fields.ts';
import { isReserved, pluralOf } from '../names.ts';
import { fieldNameIn, Namespace, unusedIn } from './namespace.ts';
import { type Link, linksOf } from './plain-references.ts';
import type { Plan, PlannedCollection, PlannedField, Report, Shape } from './plan.ts';
import { fieldsOf, type Schema, type SchemaField, type SchemaType } from './schema.ts';
import { type Context, placeIn, shapeOf, timestamp } from './shapes.ts';
import { idFieldOf, isWrapper, objectTypeOf, rowsOf, storedTypes } from './stored-types.ts';

/** The words of names whose value depends on who asks, such as `myVote` and `likedByCurrentUser`. */
const aboutViewer = /^(?:(?:is|has|did|does) )?(?:viewer|current user|my) |^can | by (?:me|you|viewer|current user)$/;
/** The same for booleans, such as `hasUserLiked`. With another type, `createdByUser` and `following` are stored. */
const askedOfViewer = [
  /^(?:is|has|did|does|am) (?:user|i) |^user (?:has|is|can|did) |^follows (?:me|you)$| by user$/,
  /^is (?:me|mine|owner|author)$/,
  /^(?:(?:is|has|user) )?(?:liked|(?:up|down)? ?voted|favou?rited|bookmarked|followed|following|reacted)$/,
];
const counted = /(?:count|likes|votes|views|score|points|clicks|stars|downloads|karma|stock)$/i;
const password = /^(?:hashed_?)?password(?:_?(?:hash|digest|salt))?$/i;
const harmlessDirectives = ['deprecated', 'specifiedBy', 'oneOf', 'merges'];

/** @throws {Error} no type looks stored */
export function plainPlan(schema: Schema, report: Report): Plan {
  const names = new Namespace(report);
  const collections = names.collections(storedTypes(schema));
  if (collections.size === 0)
    throw new Error('no type has an id or is listed by a query, so there is nothing to define: name all schema files');
  const context = { schema, collections, names, report };
  // A map of resolvers has the usual names of the root types, whatever the schema calls them.
  for (const [operation, root] of Object.entries(schema.roots))
    for (const { name } of fieldsOf(schema.types.get(root))) report.resolvers.add(`${capitalised(operation)}.${name}`);
  const links = linksOf(context);
  for (const [type, collection] of collections) new FieldPlanner(type, collection, links, context).plan();
  reportUnstored(context);
  for (const type of schema.types.values()) reportDirectivesAndUploads(type, report);
  return { collections: [...collections.values()], nextSteps: nextSteps(report, directivesIn(schema)) };
}

class FieldPlanner {
  readonly #type: SchemaType;
  readonly #collection: PlannedCollection;
  readonly #links: ReadonlyMap<SchemaField, Link>;
  readonly #context: Context;
  readonly #place: ReturnType<typeof placeIn>;

  constructor(
    type: SchemaType,
    collection: PlannedCollection,
    links: ReadonlyMap<SchemaField, Link>,
    context: Context,
  ) {
    this.#type = type;
    this.#collection = collection;
    this.#links = links;
    this.#context = context;
    this.#place = placeIn(type, collection);
  }

  plan(): void {
    for (const field of fieldsOf(this.#type)) {
      const link = this.#links.get(field);
      if (field.name === 'id' || field.name === '_id') this.#planId(field);
      else if (link === undefined) this.#planValue(field);
      else this.#planLink(field, link);
      // Only the type with the collection's name shows documents by itself.
      if (this.#collection.type !== this.#type.name) this.#needsResolver(field);
    }
    // A collection needs a field.
    if (this.#collection.fields.size === 0)
      this.#collection.fields.set(unusedIn(this.#type, 'createdAt'), timestamp('creation'));
    this.#openUnshown();
    if (idFieldOf(this.#type) === undefined)
      this.#context.report.hints.add(
        this.#type.node,
        `${this.#type.name} has no id, but a query fetches it: it is stored.`,
      );
  }

  /** A stored field that the type lacks needs a rule. These hold no secret: the SDL shows them under another name. */
  #openUnshown(): void {
    const { fields } = this.#collection;
    const isShown = (name: string) => [name, idField(name), idsField(name)].some((one) => this.#type.fields.has(one));
    for (const [name, field] of fields) if (!isShown(name)) fields.set(name, { ...field, read: [{ to: 'anyone' }] });
  }

  #planId(field: SchemaField): void {
    if (field.name !== 'id' || (field.type !== 'Int' && field.type !== 'Float')) return;
    const name = unusedIn(this.#type, 'number');
    this.#collection.fields.set(name, { shape: { kind: 'sequence' } });
    this.#needsResolver(field);
    this.#hint(field, `is a number, but an _id is a string. Resolve it to ${name}, and find documents by that field.`);
  }

  #planLink(field: SchemaField, link: Link): void {
    if (field.parameters.length > 0 || rowsOf(this.#context.schema, field).isPaged) this.#needsResolver(field);
    const { collections } = this.#context;
    if (collections.get(link.to)?.type !== link.to.name) this.#needsResolver(field);
    if (link.kind === 'reverse') return;
    const name = fieldNameIn(this.#type, link.name, true);
    if (name !== link.name) this.#needsResolver(field);
    const reference: Shape = { kind: 'reference', to: collections.get(link.to)?.name ?? '', reverse: link.reverse };
    const shape: Shape = link.kind === 'one' ? reference : { kind: 'setOf', of: reference };
    this.#collection.fields.set(name, { shape, required: link.kind === 'one' && field.isNonNull });
    if (link.kind === 'one' || link.reverse !== undefined) return;
    const remedy = `If each ${link.to.name} has one ${this.#type.name}, give it a reference with reverse instead.`;
    this.#hint(field, `is a set of references, which keeps no order. ${remedy}`);
  }

  /** A reference shows its id as `authorId`, and a set of references its ids as `tagsIds`. */
  #isShownId({ name, type, lists, parameters }: SchemaField): boolean {
    if ((type !== 'ID' && type !== 'String') || parameters.length > 0) return false;
    const [, stem = '', plural] = /^(.+)Id(s)?$/.exec(name) ?? [];
    const field = this.#type.fields.get(stem);
    const kind = field && this.#links.get(field)?.kind;
    if (isReserved(stem, true)) return false;
    return plural === undefined ? kind === 'one' && lists === 0 : kind === 'many' && lists === 1;
  }

  #planValue(field: SchemaField): void {
    if (this.#isShownId(field)) return;
    const reason = this.#whyComputed(field);
    if (reason !== undefined) {
      this.#leaveOut(field, reason);
      return;
    }
    const name = fieldNameIn(this.#type, field.name, true);
    if (name !== field.name) this.#needsResolver(field);
    const shape = shapeOf(field, name, this.#place, this.#context);
    this.#collection.fields.set(name, valueField(field, shape));
    if (shape.kind === 'int' && counted.test(name))
      this.#hint(field, 'may be a counter. With counter(), concurrent increments add up.');
  }

  /** Undefined if the field is stored. */
  #whyComputed(field: SchemaField): string | undefined {
    const { schema } = this.#context;
    const type = schema.types.get(field.type);
    if (field.parameters.length > 0) return 'it takes arguments';
    if (type?.kind === 'abstract') return `${type.name} has several types: store a reference for each of them`;
    if (type?.kind === 'object' && isWrapper(schema, type)) return `${type.name} only carries other values`;
    if (type !== undefined && this.#context.collections.has(type)) return 'it is a list of lists';
    if (dependsOnViewer(field)) return 'it seems to depend on the user';
    if (password.test(field.name)) return 'devices get whole documents, so keep it in a collection with api: false';
    const reference = this.#linkNamed(withoutId(field.name) ?? /^(.+)Ids$/.exec(field.name)?.[1]);
    if (reference !== undefined) return `the reference ${reference} has the id`;
    const list = this.#listCountedBy(field.name);
    return list === undefined ? undefined : `it seems to count ${list}`;
  }

  /** `comments` for `commentCount`, `commentNumber`, `totalComments` and `numberOfComments`. */
  #listCountedBy(name: string): string | undefined {
    const stem = (/^(.+?)(?:_?[cC]ount|Number|Total)$/.exec(name) ??
      /^(?:total|numberOf|num)([A-Z].*)$/.exec(name))?.[1];
    if (stem === undefined) return undefined;
    const list = stem.charAt(0).toLowerCase() + stem.slice(1);
    return [list, pluralOf(list)].find((one) => this.#isListLink(one));
  }

  #isListLink(name: string): boolean {
    const field = this.#type.fields.get(name);
    if (field === undefined || !this.#links.has(field)) return false;
    return field.lists > 0 || rowsOf(this.#context.schema, field).isPaged;
  }

  #linkNamed(name: string | undefined): string | undefined {
    const field = name === undefined ? undefined : this.#type.fields.get(name);
    return field !== undefined && this.#links.has(field) ? name : undefined;
  }

  #leaveOut(field: SchemaField, reason: string): void {
    this.#needsResolver(field);
    this.#context.report.leftOut.add(field.node, `${this.#type.name}.${field.name} is not stored: ${reason}.`);
  }

  #needsResolver(field: SchemaField): void {
    this.#context.report.resolvers.add(`${this.#type.name}.${field.name}`);
  }

  #hint(field: SchemaField, text: string): void {
    this.#context.report.hints.add(field.node, `${this.#type.name}.${field.name} ${text}`);
  }
}

function dependsOnViewer({ name, type }: SchemaField): boolean {
  const words = name.replace(/(?<!^|_)(?=[A-Z])|_/g, ' ').toLowerCase();
  return aboutViewer.test(words) || (type === 'Boolean' && askedOfViewer.some((pattern) => pattern.test(words)));
}

function valueField({ name, isNonNull }: SchemaField, shape: Shape): PlannedField {
  if (shape.kind === 'dateTime' && /^created_?at$/i.test(name)) return timestamp('creation');
  if (shape.kind === 'dateTime' && /^updated_?at$/i.test(name)) return timestamp('write');
  return { shape, required: isNonNull, default: isNonNull && shape.kind === 'list' ? [] : undefined };
}

/** Names each object type that is neither a collection nor a part of one. */
function reportUnstored({ schema, collections, report }: Context): void {
  const kept = new Set(collections.keys());
  // The loop also visits the types that it adds.
  for (const owner of kept) {
    for (const field of fieldsOf(owner)) {
      const type = objectTypeOf(schema, field);
      if (type !== undefined && field.parameters.length === 0 && !isWrapper(schema, type)) kept.add(type);
    }
  }
  for (const type of schema.types.values()) {
    if (type.kind !== 'object' || kept.has(type) || Object.values(schema.roots).includes(type.name)) continue;
    const reason = isWrapper(schema, type) ? 'it only carries other values' : 'no query seems to fetch it by an id';
    report.leftOut.add(type.node, `${type.name} is not stored: ${reason}.`);
  }
}

function reportDirectivesAndUploads(type: SchemaType, report: Report): void {
  const members = fieldsOf(type).flatMap((field) => [
    { subject: `${type.name}.${field.name}`, field },
    ...field.parameters.map((one) => ({ subject: `${type.name}.${field.name}(${one.name})`, field: one })),
  ]);
  for (const { subject, field } of [{ subject: type.name, field: type }, ...members]) {
    for (const { name, node } of field.directives)
      if (!harmlessDirectives.includes(name)) report.leftOut.add(node, `@${name} of ${subject} is not translated.`);
    if ('type' in field && /^(?:File)?Upload$|^File$/.test(field.type))
      report.hints.add(
        field.node,
        `${subject} is a file. Store it in an attachment() field, and show it with fileUrl.`,
      );
  }
}

/** The names of those that need an entry in the option `directives`. The option `federation` takes its own. */
function directivesIn({ types }: Schema): readonly string[] {
  const fields = [...types.values()].flatMap(fieldsOf);
  const owners = [...types.values(), ...fields, ...fields.flatMap(({ parameters }) => parameters)];
  const names = new Set(owners.flatMap(({ directives }) => directives.map(({ name }) => name)));
  return [...names.difference(new Set([...harmlessDirectives, 'key', 'shareable']))];
}

const directiveStep = (names: readonly string[]): string =>
  `Decide what becomes of each directive: directives: { ${names.map((name) => `${name}: 'ignored'`).join(', ')} }, with a function in place of 'ignored' for each check. What a check guards needs a read rule too.`;

const nextSteps = ({ resolvers }: Report, directives: readonly string[]): readonly string[] => [
  'Add access rules. Once the server has sign-in, a collection without rules is only for the admin.',
  'Serve your schema: defineCollections(collections, { typeDefs, resolvers, api: { generated: false } })',
  ...(directives.length > 0 ? [directiveStep(directives)] : []),
  `Write resolvers for: ${[...resolvers].join(', ') || 'no field'}`,
];
