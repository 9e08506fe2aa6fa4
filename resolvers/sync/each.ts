/**
 * A scope whose `where` is `{ $each: { path, values }, ...rest }` is the union of one scope for each value.
 * `$each` stands in `where`, so that an earlier server refuses only that scope, and an earlier client takes it to cover
 * nothing. The server and the device share this file.
 */

export interface Each {
  /** The keys within the typed filter. The last is `eq`, or `contains` for a set. */
  readonly path: readonly string[];
  readonly values: readonly (string | number)[];
}

type Where = Readonly<Record<string, unknown>>;

interface SplitWhere {
  readonly each: Each | undefined;
  /** Undefined if `$each` stands alone. */
  readonly rest: Where | undefined;
}

/** Does not check `$each`. */
export function splitEach(where: Where | undefined): SplitWhere {
  if (where?.$each === undefined) return { each: undefined, rest: where };
  const { $each, ...rest } = where;
  return { each: $each as Each, rest: Object.keys(rest).length > 0 ? rest : undefined };
}

/** The typed filter of one value, such as `{ chatId: { eq: value } }`. */
export function conditionOf([key = '', ...below]: readonly string[], value: unknown): Where {
  return { [key]: below.length > 0 ? conditionOf(below, value) : value };
}
