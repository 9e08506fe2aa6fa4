/** Paths into the data of results and into variables. */

/** A key, an index (-1 for the last item), or the id of an item, which may move within its list. */
export type Step = string | number | { readonly id: unknown };
export type Path = readonly Step[];

export const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

export const jsonOf = (value: unknown): string =>
  JSON.stringify(value, (_, member) => (typeof member === 'bigint' ? `${member}n` : member));

function keyIn(container: unknown, step: Step): string {
  if (!Array.isArray(container)) return String(step);
  if (typeof step === 'object') return String(container.findIndex((item) => idOf(item) === step.id));
  return String(step === -1 ? container.length - 1 : step);
}

const memberOf = (value: unknown, step: Step): unknown => (isContainer(value) ? value[keyIn(value, step)] : undefined);

export const valueAt = (data: unknown, path: Path): unknown => path.reduce(memberOf, data);

/** A copy with another value at the path. */
export function withValueAt<Data>(data: Data, [step, ...rest]: Path, value: unknown): Data {
  if (step === undefined || !isContainer(data)) return data;
  const key = keyIn(data, step);
  const member = rest.length === 0 ? value : withValueAt(data[key], rest, value);
  return Object.assign(Array.isArray(data) ? [] : {}, data, { [key]: member });
}

/** Of a document, or of the document of an edge. */
export function idOf(item: unknown): unknown {
  const document = memberOf(item, 'node') ?? item;
  const id = memberOf(document, 'id') ?? memberOf(document, '_id');
  // Each type counts its own numbers, and a list of a union has several types.
  return typeof id === 'number' ? `${memberOf(document, '__typename')}:${id}` : id;
}

export interface Part {
  readonly path: Path;
  readonly value: unknown;
}

/** The data and all values within, the outer ones first. */
export function partsOf(data: unknown, lists: 'enter lists' | 'skip lists' = 'enter lists'): Part[] {
  const parts: Part[] = [{ path: [], value: data }];
  for (const { path, value } of parts) {
    if (!isContainer(value) || (Array.isArray(value) && lists === 'skip lists')) continue;
    for (const [key, member] of Object.entries(value)) {
      const id = Array.isArray(value) ? idOf(member) : undefined;
      parts.push({ path: [...path, id === undefined || isContainer(id) ? key : { id }], value: member });
    }
  }
  return parts;
}

/** How many items repeat an earlier item of their list. */
export function repeatedRows(data: unknown): number {
  if (!isContainer(data)) return 0;
  const ids = Array.isArray(data) ? data.flatMap((item) => idOf(item) ?? []) : [];
  return Object.values(data).reduce<number>(
    (sum, member) => sum + repeatedRows(member),
    ids.length - new Set(ids).size,
  );
}
