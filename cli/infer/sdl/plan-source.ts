/** Writes planned collections as source text. The SDL's texts enter it only as GraphQL names, or through `literal`. */
import { inferLimits } from '../../../common/limits/commands.ts';
import { type Code, laidOut, lineColumns, literal, named, objectOf } from '../code.ts';
import { importSource } from '../source.ts';
import type { Grant, Judging, Plan, PlannedCollection, PlannedField, PlannedFields, Shape } from './plan.ts';

const listOf = (parts: readonly Code[]): Code => ({ open: '[', parts, close: ']' });
const textsOf = (texts: readonly string[]): Code => listOf(texts.map(literal));

/** An object of the options that have a value, as a last argument; none if it would be empty. */
function optionsOf(options: Readonly<Record<string, Code | undefined | false>>): readonly Code[] {
  const parts = Object.entries(options).flatMap(([name, code]) => (code ? named(name, code) : []));
  return parts.length === 0 ? [] : [objectOf(parts)];
}

const noDocumentSource = `// A rule that needs this before a write allows creations, and no update.
const noDocument = { _id: { in: [] } };

`;

class Writer {
  readonly helpers = new Set(['defineCollections']);
  readonly constants = new Set<string>();

  collection({ name, type, plural, fields, indexes, unique, access }: PlannedCollection): Code {
    const rules = [...access].map(([action, grants]) => named(action, this.#grants(grants)));
    const options = optionsOf({
      plural: plural && literal(plural),
      unique: unique.length > 0 && listOf(unique.map(textsOf)),
      indexes: indexes.length > 0 && listOf(indexes.map(textsOf)),
      access: rules.length > 0 && objectOf(rules),
    });
    return named(name, this.#call('collection', literal(type), this.#fields(fields), ...options));
  }

  #helper(name: string): string {
    this.helpers.add(name);
    return name;
  }

  #call(helper: string, ...parts: readonly Code[]): Code {
    return { open: `${this.#helper(helper)}(`, parts, close: ')' };
  }

  #fields(fields: PlannedFields): Code {
    return objectOf([...fields].map(([name, field]) => named(name, this.#field(field))));
  }

  #field({ shape, setBy, read, write, ...field }: PlannedField): Code {
    const value = typeof field.default === 'string' ? literal(field.default) : JSON.stringify(field.default);
    return this.#shape(shape, {
      required: field.required === true && 'true',
      default: value,
      onCreate: setBy?.kind === 'claim' ? this.#claim(setBy.claim) : setBy?.kind === 'creation' && this.#helper('now'),
      onWrite: setBy?.kind === 'write' && this.#helper('now'),
      was: field.was && literal(field.was),
      read: read && this.#grants(read),
      write: write && this.#grants(write),
      description: field.description && literal(field.description),
    });
  }

  #shape(shape: Shape, options: Parameters<typeof optionsOf>[0] = {}): Code {
    switch (shape.kind) {
      case 'enumeration':
        return this.#call(shape.kind, literal(shape.name), textsOf(shape.values), ...optionsOf(options));
      case 'reference': {
        const reverse = shape.reverse && literal(shape.reverse);
        return this.#call(shape.kind, literal(shape.to), ...optionsOf({ reverse, ...options }));
      }
      case 'list':
      case 'setOf':
        return this.#call(shape.kind, this.#shape(shape.of), ...optionsOf(options));
      case 'map':
        return this.#call(shape.kind, this.#fields(shape.fields), ...optionsOf(options));
      case 'sequence':
        return this.#call(shape.kind, ...optionsOf({ reserve: String(inferLimits.reservedNumbers), ...options }));
      default:
        return this.#call(shape.kind, ...optionsOf(options));
    }
  }

  #claim(name: string): Code {
    return this.#call('claim', literal(name));
  }

  #grants(grants: readonly Grant[]): Code {
    const codes = grants.map((grant) => this.#grant(grant));
    const [only, second] = codes;
    return only !== undefined && second === undefined ? only : listOf(codes);
  }

  #grant(grant: Grant): Code {
    const filter =
      grant.to === 'matching'
        ? objectOf([named(grant.field, objectOf([named(grant.test, this.#claim(grant.claim))]))])
        : undefined;
    const callee =
      grant.to === 'roles'
        ? `${this.#helper('role')}(${grant.roles.map(literal).join(', ')})`
        : this.#helper(grant.to === 'anyone' ? 'anyone' : 'signedIn');
    const condition = grant.judging === undefined ? filter : this.#sides(filter, grant.judging);
    return condition === undefined ? callee : { open: `${callee}(`, parts: [condition], close: ')' };
  }

  #sides(filter: Code | undefined, judging: Judging): Code {
    const sides = (before: Code = 'true', after: Code = 'true') =>
      objectOf([named('before', before), named('after', after)]);
    switch (judging.kind) {
      case 'before':
        return sides(filter);
      case 'creation':
        this.constants.add(noDocumentSource);
        return sides('noDocument', filter);
      case 'filled': {
        const filled = `${this.#helper('path')}(${literal(judging.field)}).ne(null)`;
        return sides(filter, filter === undefined ? filled : this.#call('and', filter, filled));
      }
    }
  }
}

export function planSource({ collections }: Plan): string {
  const writer = new Writer();
  const members = collections.map((one) => `  ${laidOut(writer.collection(one), '  ', lineColumns)},\n`);
  return `${importSource([...writer.helpers].sort())}

${[...writer.constants].join('')}const collections = {
${members.join('')}};

export default defineCollections(collections);
`;
}
