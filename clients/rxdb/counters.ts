/** Finds the counters in the schema of a collection: numbers with `$comment: 'counter'`. */
import { type IsCounter, ownMember } from './merge.ts';

interface Counters {
  /** Keypaths, such as `stats.visits`. The server knows the counters of a mapOf from its definition. */
  readonly counters: readonly string[];
  readonly isCounter: IsCounter;
}

export function countersIn(schema: object): Counters {
  const paths = [...counterPaths(schema, [])];
  return {
    counters: paths.map((path) => path.join('.')),
    isCounter: (path) => isMarked(path.reduce<unknown>(schemaOfMember, schema)),
  };
}

const isMarked = (schema: unknown): boolean => ownMember(schema, '$comment') === 'counter';

const schemaOfMember = (schema: unknown, key: string): unknown =>
  ownMember(ownMember(schema, 'properties'), key) ?? ownMember(schema, 'additionalProperties');

function* counterPaths(schema: object, path: readonly string[]): Generator<readonly string[]> {
  if (isMarked(schema)) yield path;
  if (!('properties' in schema)) return;
  for (const [name, property] of Object.entries(Object(schema.properties))) {
    if (typeof property === 'object' && property !== null) yield* counterPaths(property, [...path, name]);
  }
}
