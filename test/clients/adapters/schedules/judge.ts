/**
 * Judges a schedule by what its users saw and did, and knows nothing of tokens. Each value is written once, unless a
 * user picks it to settle a conflict, so a value names its edit.
 *
 * Each edit ends up shown, in `conflicts`, overwritten by somebody who had seen it, or handed back to its author.
 */
import { isDeepStrictEqual } from 'node:util';
import { membersOf } from '../../../../clients/connection/sets.ts';
import type { RefusedWrite } from '../../../../clients/connection/status.ts';
import type { Card } from './app.ts';
import type { Stored } from './site.ts';

type Conflicts = readonly { path: string; shown: { value?: unknown }; retained: readonly { value?: unknown }[] }[];

export const fields = ['title', 'text'] as const;

/** What a new card shows until the server has set `updatedAt`. */
export const placeholder = '2000-01-01T00:00:00.000Z';

interface Edit {
  readonly user: string;
  readonly id: string;
  /** Undefined for a removal. */
  readonly field: string | undefined;
  readonly value: unknown;
  /** All that its user had been shown or had written by then. */
  readonly seen: ReadonlySet<unknown>;
  /** The value that it replaced on the screen. */
  readonly replaced: unknown;
}

/** How many edits ended in each way. One is in a remnant if the other replica took a removal at the same moment. */
export type Fates = Record<'shown' | 'retained' | 'overwritten' | 'handedBack' | 'inRemnant', number>;

export const noFates: Readonly<Fates> = { shown: 0, retained: 0, overwritten: 0, handedBack: 0, inRemnant: 0 };

const valuesOf = ({ shown, retained }: Conflicts[number]) => [shown, ...retained].map(({ value }) => value);

export class Judge {
  readonly #edits: Edit[] = [];
  readonly #seen = new Map<string, Set<unknown>>();
  /** By their ids. */
  readonly #refused = new Map<string, { readonly user: string; readonly write: RefusedWrite }>();
  readonly #labels = { added: new Set<unknown>(), discarded: new Set<unknown>() };
  #votes = 0;
  readonly #faults = new Set<string>();

  /** What is on a user's screen at an edit. */
  saw(user: string, row: Card | undefined, conflicts: Conflicts = []): void {
    const seen = this.#seenBy(user);
    for (const value of [...fields.map((field) => row?.[field]), ...conflicts.flatMap(valuesOf)]) seen.add(value);
    this.#checkAuthors(conflicts);
  }

  wrote(user: string, id: string, field: string | undefined, value?: unknown, replaced?: unknown): void {
    this.#edits.push({ user, id, field, value, replaced, seen: new Set(this.#seenBy(user)) });
    this.#seenBy(user).add(value);
  }

  voted(): void {
    this.#votes += 1;
  }

  labelled(change: 'added' | 'discarded', label: unknown): void {
    this.#labels[change].add(label);
  }

  handed(user: string, write: RefusedWrite): void {
    this.#refused.set(write.id, { user, write });
  }

  /**
   * @param stored all that the site has, once nothing waits
   * @param isExact whether an edit must also replace the value that it replaced on the screen. An adapter that sends
   * several edits with one token may list a conflict instead.
   */
  verdict(stored: readonly Stored[], isExact: boolean): { readonly faults: readonly string[]; readonly fates: Fates } {
    const fates = { ...noFates };
    for (const { conflicts } of stored) this.#checkAuthors(conflicts);
    for (const edit of this.#edits) {
      if (edit.field === undefined) continue;
      const fate = this.#fateOf(edit, stored);
      if (fate === undefined) this.#faults.add(`${edit.value} in ${edit.field} of ${edit.id} is lost`);
      else fates[fate] += 1;
      const isLeft = edit.replaced !== undefined && placeOf({ ...edit, value: edit.replaced }, stored) !== undefined;
      const isWrittenAgain = this.#edits.filter(({ value }) => value === edit.replaced).length > 1;
      if (isExact && isLeft && !isWrittenAgain && !this.#isRefused(edit))
        this.#faults.add(`${edit.replaced} is left, though ${edit.value} replaced it`);
    }
    if (JSON.stringify(stored).includes(placeholder)) this.#faults.add('a placeholder is stored');
    const all: Partial<Card> = stored.find(({ value }) => value._id.endsWith('all'))?.value ?? {};
    if ((all.votes ?? 0) !== this.#votes) this.#faults.add(`${this.#votes} votes count as ${all.votes}`);
    const { added, discarded } = this.#labels;
    const labels = new Set<unknown>(membersOf(all.labels));
    for (const label of added) {
      if (!labels.has(label) && !discarded.has(label)) this.#faults.add(`the label ${label} is lost`);
      if (labels.has(label) && discarded.has(label) && isExact) this.#faults.add(`the label ${label} is left`);
    }
    return { faults: [...this.#faults], fates };
  }

  #fateOf(edit: Edit, stored: readonly Stored[]): keyof Fates | undefined {
    if (this.#isRefused(edit)) return placeOf(edit, stored) ?? 'handedBack';
    const overwrites = (later: Edit) =>
      later.id === edit.id &&
      (later.field ?? edit.field) === edit.field &&
      later.seen.has(edit.value) &&
      // An adapter may join the edits of one user, and hand back only the last.
      (later.user === edit.user || !this.#isRefused(later));
    const laters = this.#edits.slice(this.#edits.indexOf(edit) + 1);
    return placeOf(edit, stored) ?? (laters.some(overwrites) ? 'overwritten' : undefined);
  }

  #isRefused({ user, id, field, value }: Edit): boolean {
    const own = [...this.#refused.values()].flatMap((refused) => (refused.user === user ? refused.write.rows : []));
    const rows = own.filter(({ _id }) => _id === id);
    if (field !== undefined) {
      const has = (row: unknown) => Reflect.get(Object(row), field) === value;
      // A write that changes nothing keeps the shown value of a conflict.
      return rows.some(({ before, after }) => has(after) && (!has(before) || isDeepStrictEqual(before, after)));
    }
    const removals = this.#edits.filter((edit) => edit.user === user && edit.id === id && edit.field === undefined);
    return rows.filter(({ after }) => after === undefined).length >= removals.length;
  }

  #checkAuthors(conflicts: Conflicts): void {
    for (const values of conflicts.map(valuesOf)) {
      const authors = values.flatMap((value) => {
        const edits = this.#edits.filter((edit) => edit.value === value);
        return edits.length === 1 ? edits.map(({ user }) => user) : [];
      });
      if (new Set(authors).size < authors.length) this.#faults.add(`one user's edits conflict: ${values.join(', ')}`);
    }
  }

  #seenBy(user: string): Set<unknown> {
    const seen = this.#seen.get(user) ?? new Set();
    this.#seen.set(user, seen);
    return seen;
  }
}

function placeOf({ id, field = '', value }: Edit, stored: readonly Stored[]): keyof Fates | undefined {
  const card = stored.find((each) => each.value._id === id);
  const isShown = card?.value[field] === value;
  const isListed = card?.conflicts.some((conflict) => conflict.path === field && valuesOf(conflict).includes(value));
  if (!isShown && !isListed) return undefined;
  // The rule shows no card without a board.
  if (card?.value.board === undefined) return 'inRemnant';
  return isShown ? 'shown' : 'retained';
}
