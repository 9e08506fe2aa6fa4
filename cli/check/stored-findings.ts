/**
 * Looks for values in the documents of a running server that new definitions would show in another way, or not at all.
 */

import { anyKey, type DefinedMinimum, minimumsOf, pathsOf } from '../../definitions/counter-minimums.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { likelyFormerKeys, renameRemedy } from '../../definitions/likely-renames.ts';
import { fitsWhole } from '../../definitions/misfits.ts';
import { isNonNullAt } from '../../definitions/non-null.ts';
import { memberAt } from '../../definitions/required.ts';
import { serverFieldsOf } from '../../definitions/server-fields.ts';
import { renamedFields } from '../../definitions/stray-values.ts';
import { undefinedFields } from '../../definitions/strict.ts';
import { uniqueKeysOf } from '../../definitions/unique-keys.ts';
import { definedFields, fieldBelow, rootOf, setPaths } from '../../definitions/values.ts';
import { objectWithImplied } from '../../replica/crdt/implied.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { distinct } from '../../replica/values/sets.ts';
import { equalValues, isValueObject, type ValueObject } from '../../replica/values/value.ts';
import { parseExactly } from '../client/exact-json.ts';
import { reportProgress } from '../client/progress.ts';
import type { Server } from '../client/server.ts';
import { exportPages, pageReaderOf } from '../export/export-collection.ts';
import { SharedValues } from './shared-values.ts';

export interface Finding {
  /** The plural root field of the collection. */
  readonly plural: string;
  /** The keypath; undefined if it is about whole documents. */
  readonly field: string | undefined;
  readonly documents: number;
  /** What distinguishes these documents, to be put after "documents". */
  readonly what: string;
  /** Whether typed reads leave them out. */
  readonly isLeftOut?: boolean | undefined;
  readonly remedy?: string | undefined;
}

interface Question extends Pick<Finding, 'isLeftOut'> {
  /** Without keys if it is about whole documents. */
  readonly path: Path;
  readonly what: string;
  readonly holds: (document: ValueObject) => boolean;
  /** Is asked about documents for which the question holds, until it has an answer. */
  readonly remedyFor?: (document: ValueObject) => string | undefined;
}

interface Count extends Question {
  documents: number;
  remedy?: string | undefined;
}

function count(counted: Count, document: ValueObject): void {
  if (!counted.holds(document)) return;
  counted.documents += 1;
  counted.remedy ??= counted.remedyFor?.(document);
}

/** Shows its progress. @throws {RefusedError} @throws {UnusableServerError} */
export async function* documentsIn(
  server: Server,
  collection: string,
  stopped: AbortSignal,
): AsyncGenerator<ValueObject> {
  using report = reportProgress(1);
  const pages = exportPages(pageReaderOf(server, collection), stopped, (read, total) =>
    report.update(read.documents / Math.max(total, 1), read.documents),
  );
  for await (const lines of pages)
    for (const line of lines.split('\n')) if (line !== '') yield objectFromJson(parseExactly(line), 'document');
}

/**
 * Reads all documents of a collection once.
 * @param removed the keypaths that are defined on the server, and will not be any more
 * @throws {RefusedError} @throws {UnusableServerError}
 */
export async function findingsIn(
  server: Server,
  definition: CollectionDefinition,
  removed: readonly Path[],
  stopped: AbortSignal,
): Promise<readonly Finding[]> {
  const { name: collection, plural } = definition;
  const counted = [...questionsAbout(definition), ...removed.map(isStored)].map(
    (question): Count => ({
      ...question,
      documents: 0,
    }),
  );
  const keys = uniqueKeysOf(definition).map((key) => new SharedValues(key));
  for await (const stored of documentsIn(server, collection, stopped)) {
    const document = objectWithImplied(stored, impliedFieldsOf(definition));
    for (const each of counted) count(each, document);
    for (const key of keys) key.add(document);
  }
  const fieldOf = (path: Path) => (path.length === 0 ? undefined : formatKeypath(path));
  const findings: readonly Finding[] = [
    ...counted.map(({ path, what, documents, isLeftOut, remedy }) => ({
      plural,
      field: fieldOf(path),
      what,
      documents,
      isLeftOut,
      remedy,
    })),
    ...keys.map(({ field, what, documents }) => ({ plural, field, what, documents })),
  ];
  return findings.filter(({ documents }) => documents > 0);
}

const questionsAbout = (definition: CollectionDefinition): readonly Question[] => [
  ...definedFields(definition).map(
    ({ path, field }): Question => ({
      path,
      what: `with another kind of value, which clients ${field.kind === 'setOf' || isNonNullAt(definition, path) ? 'do not see' : 'see as null'}`,
      isLeftOut: field.kind !== 'setOf' && isNonNullAt(definition, path),
      holds: (document) => !fitsWhole(field, memberAt(document, path) ?? null),
    }),
  ),
  ...setPaths(definition).map(
    (path): Question => ({
      path,
      what: 'with a list that has duplicates or another order, which clients see sorted and without them',
      holds(document) {
        const value = memberAt(document, path);
        return Array.isArray(value) && !equalValues(value, distinct(value));
      },
    }),
  ),
  ...(definition.required ?? []).map((path) => lacksRequired(definition, path)),
  ...minimumsOf(definition).map(isBelowMinimum),
  ...serverFieldsOf(definition).flatMap(({ path, field, on }) =>
    on === 'create' && !field.required ? [isUnset(path)] : [],
  ),
  ...renamedFields(definition).flatMap(({ strays }) => strays.map(isStray)),
  ...(definition.strict ? [hasUndefinedFields(definition)] : []),
];

/** @returns a test of whether typed reads leave out a stored document */
export function leftOutTestOf(definition: CollectionDefinition): (stored: ValueObject) => boolean {
  const questions = questionsAbout(definition).filter(({ isLeftOut }) => isLeftOut);
  return (stored) => {
    const document = objectWithImplied(stored, impliedFieldsOf(definition));
    return questions.some(({ holds }) => holds(document));
  };
}

function lacksRequired(definition: CollectionDefinition, path: Path): Question {
  const isLeftOut = isNonNullAt(definition, path);
  // A missing set reads as empty.
  const mayBeMissing = isLeftOut && fieldBelow(rootOf(definition), path)?.kind === 'setOf';
  return {
    path,
    what: `without a value, ${isLeftOut ? 'which clients do not see' : 'although it is required'}`,
    isLeftOut,
    remedyFor: (document) => renameRemedy(likelyFormerKeys(definition, document, path)),
    holds(document) {
      if (!isValueObject(memberAt(document, path.slice(0, -1)))) return false;
      const value = memberAt(document, path);
      return value === undefined ? !mayBeMissing : value === null;
    },
  };
}

function isBelowMinimum({ pattern, min }: DefinedMinimum): Question {
  const firstKey = pattern.indexOf(anyKey);
  return {
    path: pattern.slice(0, firstKey < 0 ? undefined : firstKey).map(String),
    what: `with a counter below its min of ${min}, which takes only increments until it is above that`,
    holds(document) {
      const counts = pathsOf(pattern, (path) => memberAt(document, path)).map((path) => memberAt(document, path));
      return counts.some((count) => Number(count ?? 0) < min);
    },
  };
}

const isStray = (path: Path): Question => ({
  path,
  what: 'that store a value under this name instead of the first one, where filters miss it until it is written again',
  holds: (document) => memberAt(document, path) !== undefined,
});

const isUnset = (path: Path): Question => ({
  path,
  what: 'without a value, which the server gives to new documents only',
  holds: (document) => (memberAt(document, path) ?? null) === null,
});

const hasUndefinedFields = ({ fields }: CollectionDefinition): Question => ({
  path: [],
  what: 'with fields that are not defined, which strict lets nobody write',
  holds: ({ _id, ...stored }) => !undefinedFields({ kind: 'map', fields }, stored).next().done,
});

const isStored = (path: Path): Question => ({
  path,
  what: 'with a value, which stays stored',
  holds: (document) => (memberAt(document, path) ?? null) !== null,
});
