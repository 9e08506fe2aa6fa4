/** Finds the counters in the schema of a collection: numbers with `$comment: 'counter'`. */
import { type IsCounter, ownMember } from './merge.ts';

interface Counters {
  /** Keypaths, such as `stats.visits`. That of a mapOf tells the server that its counters are known here. */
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

const hasCounters = (schema: unknown): boolean =>
  typeof schema === 'object' && schema !== null && !counterPaths(schema, []).next().done;

function* counterPaths(schema: object, path: readonly string[]): Generator<readonly string[]> {
  if (isMarked(schema) || hasCounters(ownMember(schema, 'additionalProperties'))) yield path;
  if (!('properties' in schema)) return;
  for (const [name, property] of Object.entries(Object(schema.properties))) {
    if (typeof property === 'object' && property !== null) yield* counterPaths(property, [...path, name]);
  }
}
