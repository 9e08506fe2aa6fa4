/** Judges the answers and the storage of a device by what the server gives its user. */
import type { AutoSyncBudget, Result } from '../../../clients/client/api/types.ts';
import type { Entries } from '../../../clients/storage/storage.ts';
import type { Fault, Outcome } from '../model/journal.ts';
import { passingCodesOf } from '../model/storage.ts';

export interface Answer {
  readonly screen: string;
  readonly result: Result;
  /** The app has asked for whatever rows the device has. */
  readonly allowsPartial?: boolean;
}

/** By screen, the server's data at one version. */
export type Version = ReadonlyMap<string, unknown>;

const isMarked = ({ errors, extensions }: Result) => Boolean(errors || extensions.stale || extensions.partial);

/** The mark `stale` excuses only the server's values. */
const hasAllRows = ({ errors, extensions }: Result) => !errors && !extensions.partial;

const textOf = (data: unknown, ...ignored: string[]) =>
  JSON.stringify(data, (key, value) => (ignored.includes(key) ? undefined : value));

/** The documents and fields of all traceable values. */
const ownersIn = (data: unknown) => new Set(textOf(data).match(/~\w+\.\w+~/g));

/** The paths of the empty lists that lie in no other list. */
function emptyListsIn(data: unknown, path = ''): readonly string[] {
  if (Array.isArray(data)) return data.length === 0 ? [path] : [];
  if (typeof data !== 'object' || data === null) return [];
  return Object.entries(data).flatMap(([key, value]) => emptyListsIn(value, `${path}.${key}`));
}

export class Judge {
  readonly faults: Fault[] = [];
  /** How many answers were compared with the server's. */
  compared = 0;
  when = 'at the start';
  /** Since the last rest. */
  #versions: Version[] = [];
  #answers: (Answer & { readonly when: string })[] = [];
  /** Since the last rest. They may lack rows, but must not call a list empty that the device has never stored. */
  #partialAnswers: (Answer & { readonly when: string })[] = [];
  #hasOwnWrites = false;

  fault(kind: string, text: string, when = this.when): void {
    this.faults.push({ kind, text: `${when}, ${text}` });
  }

  addVersion(version: Version): void {
    this.#versions.push(version);
  }

  /** Until the next rest, the device may show what the server never has. */
  noteOwnWrite(): void {
    this.#hasOwnWrites = true;
  }

  addAnswer({ screen, result, allowsPartial }: Answer, isOutage = false): void {
    const passingCodes = passingCodesOf(isOutage);
    if (result.errors?.some(({ extensions }) => !passingCodes.includes(String(extensions?.code))))
      this.fault('failed read', `${screen} gets ${textOf(result.errors)}`);
    if (this.#hasOwnWrites || result.errors) return;
    if (hasAllRows(result)) this.#answers.push({ screen, result, when: this.when });
    else if (!allowsPartial) this.#partialAnswers.push({ screen, result, when: this.when });
  }

  /** Each answer since the last rest is that of one version. The server's values travel apart, so they may lag. */
  rest(present: Version): void {
    for (const { screen, result, when } of this.#answers) {
      const right = new Set([...this.#versions, present].map((version) => textOf(version.get(screen), 'remote')));
      this.compared += 1;
      if (!right.has(textOf(result.data, 'remote')))
        this.fault('wrong answer', `${screen} gets\n${textOf(result)}, and not\n${[...right].join(' or\n')}`, when);
    }
    for (const { screen, result, when } of this.#partialAnswers) {
      const empty = [...this.#versions, present].flatMap((version) => emptyListsIn(version.get(screen)));
      if (emptyListsIn(result.data).some((path) => !empty.includes(path)))
        this.fault('falsely empty', `${screen} gets ${textOf(result)}`, when);
    }
    this.#versions = [present];
    this.#answers = [];
    this.#partialAnswers = [];
    this.#hasOwnWrites = false;
  }

  /** For a device that is online and at rest. */
  expectCurrent(answer: Answer): void {
    if (isMarked(answer.result)) this.fault('marked online', `${answer.screen} gets ${textOf(answer.result)}`);
    else this.#compare('outdated answer', answer);
  }

  /** For a mounted screen that fits the budget, once a healed device is at rest. */
  expectFromDevice({ screen, result }: Answer): void {
    if (result.extensions.source !== 'device' && !screen.includes('remote'))
      this.fault('storage stays away', `the server still answers ${screen}`);
  }

  /** For a screen whose `preload` has resolved, after an offline restart. The next rest compares its data. */
  expectPreloaded({ screen, result }: Answer): void {
    if (!hasAllRows(result)) this.fault('broken preload', `${screen} gets ${textOf(result)}`);
  }

  /** For a kept screen after an offline restart. */
  expectOpen({ screen, result }: Answer): void {
    if (result.errors) this.fault('closed offline', `${screen} gets ${textOf(result)}`);
    else if (!isMarked(result)) this.#compare('wrong offline', { screen, result });
    else if (!screen.includes('remote')) this.fault('marked offline', `${screen} gets ${textOf(result)}`);
  }

  /** For an answer with unsent writes, once the server has these and no others. */
  expectForeseen({ screen, result }: Answer): void {
    if (!result.data) this.fault('closed by a write', `${screen} gets ${textOf(result)}`);
    else if (!isMarked(result)) this.#compare('wrong forecast', { screen, result }, '_pending');
    else if (hasAllRows(result)) this.#compare('wrong forecast', { screen, result }, '_pending', 'remote');
  }

  /** @param readable all values that the user may read @param mounted the number of screens that tabs show */
  checkStorage(entries: Entries, readable: unknown, { bytes, queries }: AutoSyncBudget, mounted: number): void {
    const allowed = ownersIn(readable);
    for (const [key, value] of entries) {
      const lost = [...ownersIn([value])].filter((owner) => !allowed.has(owner));
      if (lost.length > 0) this.fault('lost value', `the entry ${key} has ${lost}`);
    }
    const counted = [...entries].filter(([key]) => !/ (?:copy manifest|copy state|outbox|leader)/.test(key));
    const stored = counted.map(([, value]) => (typeof value === 'string' ? value : textOf(value))).join('').length;
    const kept = counted.filter(([key]) => key.includes(' kept ')).length;
    if (bytes && stored > bytes) this.fault('over budget', `the storage has ${stored} bytes, of ${bytes}`);
    if (!queries) return;
    // Visits cannot push preloads out, so only the mounted screens may come on top of a budget full of preloads.
    const preloaded = counted.filter(([key, value]) => key.includes(' preloaded ') && Object(value).state === 'kept');
    const most = Math.max(queries, Math.min(preloaded.length, queries) + mounted);
    if (kept > most) this.fault('over budget', `the storage has ${kept} queries, of ${most}`);
  }

  /** @param outcomes by the number of a write, what its user was told */
  checkWrites(outcomes: ReadonlyMap<number, Outcome>, receipts: readonly number[]): void {
    for (const [number, outcome] of outcomes) {
      const { length } = receipts.filter((receipt) => receipt === number);
      const text = `write ${number} is ${outcome}, and was committed ${length} times`;
      if (length > 1) this.fault('repeated write', text);
      else if (length === 1 && outcome === 'failed') this.fault('refused write counts', text);
      else if (length === 0 && outcome === 'accepted') this.fault('lost write', text);
    }
  }

  #compare(kind: string, { screen, result }: Answer, ...ignored: string[]): void {
    const right = textOf(this.#versions.at(-1)?.get(screen), ...ignored);
    this.compared += 1;
    if (textOf(result.data, ...ignored) !== right)
      this.fault(kind, `${screen} gets\n${textOf(result)}, and not\n${right}`);
  }
}
