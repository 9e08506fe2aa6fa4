/**
 * The difference between two JSON values, as a JSON Patch (RFC 6902). Pure, and runs on servers and devices.
 * The items of lists are told apart by their `id`, or that of their `node`, or else by their content.
 * Source: Myers, An O(ND) Difference Algorithm and Its Variations (Algorithmica, 1986).
 */
import { isRecord } from './is-record.ts';

export type PatchStep =
  | Readonly<{ op: 'add' | 'replace'; path: string; value: unknown }>
  | Readonly<{ op: 'remove'; path: string }>
  | Readonly<{ op: 'move'; from: string; path: string }>;

export type Patch = readonly PatchStep[];

type Members = Record<string, unknown>;

/** Lists that differ by more insertions and removals are compared place by place, which keeps the work linear. */
const mostShifts = 1_000;

const isContainer = (value: unknown): value is Members => typeof value === 'object' && value !== null;
const own = (members: Members, key: string): unknown => (Object.hasOwn(members, key) ? members[key] : undefined);

/** Empty if the values are equal. As in JSON, an undefined member is absent. */
export function patchBetween(before: unknown, after: unknown): Patch {
  const steps: PatchStep[] = [];
  compare(before, after, '', steps);
  return steps;
}

function compare(before: unknown, after: unknown, path: string, steps: PatchStep[]): void {
  if (before === after) return;
  if (Array.isArray(before) && Array.isArray(after)) compareLists(before, after, path, steps);
  else if (isRecord(before) && isRecord(after)) compareObjects(before, after, path, steps);
  else steps.push({ op: 'replace', path, value: after });
}

function compareObjects(before: Members, after: Members, path: string, steps: PatchStep[]): void {
  const pathOf = (key: string) => `${path}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
  for (const key of Object.keys(before))
    if (before[key] !== undefined && own(after, key) === undefined) steps.push({ op: 'remove', path: pathOf(key) });
  for (const key of Object.keys(after)) {
    const [former, value] = [own(before, key), after[key]];
    if (value === undefined || value === former) continue;
    if (former === undefined) steps.push({ op: 'add', path: pathOf(key), value });
    else compare(former, value, pathOf(key), steps);
  }
}

function idOf(item: unknown): string | undefined {
  if (!isRecord(item)) return undefined;
  const id = item.id ?? item._id;
  return typeof id === 'string' || typeof id === 'number' ? `#${id}` : idOf(item.node);
}

const keyOf = (item: unknown): string => idOf(item) ?? JSON.stringify(item);

function compareLists(before: readonly unknown[], after: readonly unknown[], path: string, steps: PatchStep[]): void {
  const { origins, moved } = match(before.map(keyOf), after.map(keyOf));
  const kept = new Set(origins);
  for (let from = before.length - 1; from >= 0; from -= 1)
    if (!kept.has(from)) steps.push({ op: 'remove', path: `${path}/${from}` });

  // The list as the steps so far leave it. An old item is named by its old place, a new one by a negative number.
  const list = [...before.keys()].filter((from) => kept.has(from));
  const nameOf = (to: number) => origins[to] ?? -1 - to;
  for (const [to, origin] of origins.entries()) {
    if (origin !== undefined && !moved.has(origin)) continue;
    const from = origin === undefined ? undefined : list.indexOf(origin);
    if (from !== undefined) list.splice(from, 1);
    const place = to === 0 ? 0 : list.lastIndexOf(nameOf(to - 1)) + 1;
    list.splice(place, 0, nameOf(to));
    if (from === undefined) steps.push({ op: 'add', path: `${path}/${place}`, value: after[to] });
    else steps.push({ op: 'move', from: `${path}/${from}`, path: `${path}/${place}` });
  }

  for (const [to, origin] of origins.entries()) {
    if (origin === undefined) continue;
    if (idOf(before[origin]) === idOf(after[to])) compare(before[origin], after[to], `${path}/${to}`, steps);
    else steps.push({ op: 'replace', path: `${path}/${to}`, value: after[to] });
  }
}

/** For each place after, the place before from which its item comes. */
type Origins = (number | undefined)[];

/** All origins ascend, except those that are `moved`. */
function match(before: readonly string[], after: readonly string[]): { origins: Origins; moved: Set<number> } {
  const moved = new Set<number>();
  const origins = longestCommon(before, after);
  if (origins === undefined) return { origins: after.map((_, to) => (to < before.length ? to : undefined)), moved };

  const staying = new Set(origins);
  const leaving = new Map<string, number[]>();
  for (const [from, key] of before.entries())
    if (!staying.has(from)) leaving.set(key, [from, ...(leaving.get(key) ?? [])]);
  for (const [to, key] of after.entries()) {
    const from = origins[to] === undefined ? leaving.get(key)?.pop() : undefined;
    if (from === undefined) continue;
    origins[to] = from;
    moved.add(from);
  }

  // An item that comes where another goes is most likely that one, edited.
  let next = 0;
  for (const [to, origin] of origins.entries()) {
    while (moved.has(next)) next += 1;
    if (origin === undefined && next < before.length && !staying.has(next)) origins[to] = next++;
    else if (origin !== undefined && !moved.has(origin)) next = origin + 1;
  }
  return { origins, moved };
}

/** Equal items in a row, and the run before the shift that led to them. */
type Run = Readonly<{ start: number; end: number; offset: number; previous: Run | undefined }>;

/** The origins of a longest common subsequence. Undefined if that takes more than `mostShifts`. */
function longestCommon(before: readonly string[], after: readonly string[]): Origins | undefined {
  if (Math.abs(before.length - after.length) > mostShifts) return undefined;
  const furthestByOffset = new Map<number, Run>();
  for (let shifts = 0; shifts <= mostShifts; shifts += 1)
    for (let offset = -shifts; offset <= shifts; offset += 2) {
      if (offset < -after.length || offset > before.length) continue;
      const [removing, adding] = [furthestByOffset.get(offset - 1), furthestByOffset.get(offset + 1)];
      const start = Math.max((removing?.end ?? -1) + 1, adding?.end ?? 0);
      let end = start;
      while (end < before.length && before[end] === after[end - offset]) end += 1;
      const run = { start, end, offset, previous: adding?.end === start ? adding : removing };
      if (end >= before.length && end - offset >= after.length) return originsOf(run, after);
      furthestByOffset.set(offset, run);
    }
  return undefined;
}

function originsOf(last: Run, after: readonly string[]): Origins {
  const origins: Origins = after.map(() => undefined);
  for (let run: Run | undefined = last; run !== undefined; run = run.previous)
    for (let from = run.start; from < run.end; from += 1) origins[from - run.offset] = from;
  return origins;
}

/**
 * Changes neither argument. The result shares all that the patch leaves alone with `before`.
 * @throws {RangeError} if a path leads nowhere: the patch was made for another value
 */
export function patched<T>(before: T, patch: Patch): T {
  const root = { '': before };
  const copies = new Set<unknown>();
  const edit = (op: Edit, path: string, value?: unknown): unknown => {
    const keys = path.split('/').map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
    const last = keys.pop() ?? '';
    let parent: Members = root;
    for (const key of keys) {
      const child = own(parent, key);
      if (!isContainer(child)) throw misfit(path);
      const copy = copies.has(child) ? child : ((Array.isArray(child) ? [...child] : { ...child }) as Members);
      copies.add(copy);
      parent[key] = copy;
      parent = copy;
    }
    if (!fits(parent, op, last)) throw misfit(path);
    return editMember(parent, op, last, value);
  };
  for (const step of patch) {
    if (step.op === 'move') edit('add', step.path, edit('remove', step.from));
    else edit(step.op, step.path, step.op === 'remove' ? undefined : step.value);
  }
  return root[''];
}

type Edit = Exclude<PatchStep['op'], 'move'>;

const misfit = (path: string) => new RangeError(`the patch does not fit the value at ${path}`);

function fits(parent: Members, op: Edit, key: string): boolean {
  if (Array.isArray(parent)) return /^\d+$/.test(key) && Number(key) < parent.length + (op === 'add' ? 1 : 0);
  return op === 'add' || Object.hasOwn(parent, key);
}

/** @returns what was there before */
function editMember(parent: Members, op: Edit, key: string, value: unknown): unknown {
  const former = own(parent, key);
  if (op === 'replace') parent[key] = value;
  else if (Array.isArray(parent) && op === 'add') parent.splice(Number(key), 0, value);
  else if (Array.isArray(parent)) parent.splice(Number(key), 1);
  else if (op === 'remove') delete parent[key];
  // To assign a new member named `__proto__` would set the prototype.
  else Object.defineProperty(parent, key, { value, writable: true, enumerable: true, configurable: true });
  return former;
}
