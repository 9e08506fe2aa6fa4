/**
 * A40. The fields that a collection's definition lacks. Imports and earlier definitions leave such values behind, and
 * no rule guards them, so only the admin reads and writes them.
 */
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from '../definitions/definitions.ts';
import { laterNames } from '../definitions/names.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { type Outline, outlineAt, stateWithin } from '../replica/crdt/outline.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import type { FieldPattern } from '../replica/query/hidden-fields.ts';
import type { Path } from '../replica/values/keypath.ts';
import { compareStrings } from '../replica/values/value.ts';
import { shortHash } from './text.ts';

export class UndefinedFields implements FieldPattern {
  /** What is defined. */
  readonly outline: Outline;
  readonly #hash: string;

  constructor(fields: FieldDefinitions) {
    this.outline = outlineOf({ kind: 'map', fields });
    this.#hash = shortHash(
      JSON.stringify(this.outline, (_, part: unknown) => (part instanceof Map ? [...part] : part)),
    );
  }

  contains(path: Path): boolean {
    return !isIdPath(path) && outlineAt(this.outline, path) === undefined;
  }

  overlaps(path: Path): boolean {
    return !isIdPath(path) && outlineAt(this.outline, path)?.kind !== 'anyValue';
  }

  removeFrom(state: DocumentState): DocumentState {
    return stateWithin(this.outline, state);
  }

  toJSON(): string {
    return this.#hash;
  }
}

export const undefinedFieldsOf = memoized(({ fields }: CollectionDefinition) => new UndefinedFields(fields));

const anyValue: Outline = { kind: 'anyValue' };

/** Keys are sorted, so that devices resume across a deploy that only reorders fields. */
function outlineOf(field: FieldDefinition): Outline {
  if (field.kind === 'list') return outlineOf(field.of);
  if (field.kind === 'mapOf') {
    const member = outlineOf(field.of);
    return member === anyValue ? anyValue : { kind: 'anyKey', member };
  }
  if (field.kind !== 'map') return anyValue;
  // A document may have a stray value under any name of a renamed field.
  const members = Object.entries(field.fields).flatMap(([key, member]) =>
    [key, ...laterNames(member)].map((name) => [name, outlineOf(member)] as const),
  );
  return { kind: 'keys', members: new Map(members.sort(([one], [other]) => compareStrings(one, other))) };
}
