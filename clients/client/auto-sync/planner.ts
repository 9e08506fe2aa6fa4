/** Decides, in the tab that syncs, which derived scopes the device follows. docs/internals/auto-sync.md */
import { Kind, print, visit } from 'graphql';
import { syncLimits } from '../../../common/limits/devices.ts';
import { memoized } from '../../../common/memoized.ts';
import { finalErrors, type GraphQLAnswerError, type RequestError } from '../../connection/request-error.ts';
import { type FamilyName, type Need, needMetBy } from '../../device/needs/needs.ts';
import { Needs, scopeFor } from '../../device/needs/planned-needs.ts';
import type { ClientRequest } from '../api/requests.ts';
import { nameOf, type ScopeName } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import { additions, type HeldScope, needsMetBy, replacements, type UsedScope, withUses } from './arrangement.ts';
import { admit, type Candidate, exceedsBudget } from './budget.ts';
import { type KeptQueries, storedBytesOf } from './kept-queries.ts';
import type { Budget } from './options.ts';
import type { Surveys } from './surveys.ts';

export interface PlannerOptions {
  readonly session: Session;
  readonly kept: KeptQueries;
  readonly surveys: Surveys;
  readonly budget: Budget;
  /** What others store for a query. */
  bytesOf(key: string): number;
}

type Errors = readonly GraphQLAnswerError[];

const overBudget = finalErrors(
  'PAYLOAD_TOO_LARGE',
  'autoSync: this query does not fit the budget: give its lists a smaller `first`, raise the budget, or name its rows in `sync`',
);

/** From this share of its scopes on, a device merges any two. */
const crowdedShare = 0.8;

const noValue = () => ({ kind: Kind.NULL });

/** A query without its strings, numbers and aliases, because an app may put its values into the text. */
const outlineOf = memoized((document: ClientRequest['document']) =>
  print(
    visit(document, {
      StringValue: noValue,
      IntValue: noValue,
      FloatValue: noValue,
      Field: { leave: (field) => ({ ...field, alias: undefined }) },
    }),
  ),
);

export class Planner {
  /** Whether the device has all that its queries need, or cannot get it. */
  isSettled = false;
  readonly #options: PlannerOptions;
  /** Oldest first. */
  #wanted = new Map<ScopeName, Need>();
  /** These get no further scope until the next connection. */
  readonly #refused = new Map<FamilyName, Errors>();
  /**
   * By the key of a query that does not fit, those in use that have crowded it out. The query stays out until its own
   * use or one of theirs ends, or it would load again and again.
   */
  readonly #unfit = new Map<string, readonly string[]>();

  constructor(options: PlannerOptions) {
    this.#options = options;
  }

  get names(): readonly ScopeName[] {
    return [...this.#wanted.keys()];
  }

  get held(): readonly HeldScope[] {
    const { shown, store } = this.#options.session;
    const keys = new Map(shown.scopes.map((scope) => [nameOf(scope), scope.key]));
    return Array.from(this.#wanted, ([name, need]) => {
      const key = keys.get(name);
      return { ...need, name, key, bytes: key === undefined ? 0 : store.copy.charactersOf(key) + name.length };
    });
  }

  exceedsBudget(added: readonly Need[] = []): boolean {
    const { kept, bytesOf, budget } = this.#options;
    let bytes = 0;
    for (const [key, query] of kept.all) bytes += storedBytesOf(query) + bytesOf(key);
    return exceedsBudget([...this.held, ...added], bytes, budget);
  }

  /** Begins with the stored scopes. */
  begin(): void {
    const stored = this.#options.session.store.copy.scopes.filter(({ isDerived }) => isDerived);
    this.#wanted = new Map(stored.map((scope) => [nameOf(scope), needMetBy(scope)]));
    this.isSettled = false;
  }

  refuse(name: ScopeName, { code, errors }: RequestError): void {
    const refused = this.#wanted.get(name);
    if (refused === undefined) return;
    this.#wanted.delete(name);
    const lost = needsMetBy(additions(this.held, needsMetBy([refused])));
    if (code !== 'PAYLOAD_TOO_LARGE' || lost.families.size === 0) this.#refused.set(refused.family, errors);
    else
      for (const [key, { needs }] of this.#options.surveys.known)
        if (needs.some((family, member, size) => lost.sizeOf(family, member) === size)) this.#unfit.set(key, []);
  }

  /** The next connection may meet another deploy. */
  forgetRefusals(): void {
    this.#refused.clear();
  }

  /**
   * @param knowsAll whether the stored queries are read. Until then, no scope may go.
   * @returns the loaded scopes that must give up their unused members at once
   */
  plan(knowsAll: boolean): readonly UsedScope[] {
    const { kept, surveys, budget, session } = this.#options;
    const { held } = this;
    const room = Math.max(0, syncLimits.scopes - session.declaredScopes.length);
    for (const [key, rivals] of this.#unfit) if (!rivals.every((rival) => kept.isInUse(rival))) this.#unfit.delete(key);
    const candidates = this.#candidates();
    const { admitted, needs } = admit(candidates, held, budget, room);
    const isAsked = ({ family }: Need) => !this.#refused.has(family);
    const isComplete = knowsAll && [...kept.all.keys()].every((key) => surveys.known.has(key));
    const loaded = held.filter(({ key }) => key !== undefined);
    const isCurrent = [...kept.all].every(([key, query]) => surveys.isCurrent(key, query));
    const hasAll = !additions(loaded, needs).some(isAsked);
    const added = additions(held, needs).filter(isAsked);
    const isCrowded = held.length + added.length > crowdedShare * room;
    if (isComplete) this.#leaveOut(candidates, admitted, (one) => admit([one], held, budget, room).admitted.length > 0);
    const mustShrink = isComplete && this.exceedsBudget(added);
    // A query that lacks a page does not know yet which of the present scopes it needs below that page.
    const mayTidy = isComplete && ((hasAll && isCurrent) || isCrowded || mustShrink);
    const scopes = mayTidy ? this.#unpinned(withUses(held, needs)) : [];
    for (const { name, used } of scopes) if (used.length === 0) this.#wanted.delete(name);
    const isQuiet = loaded.length === held.length && this.#wanted.size === held.length;
    const replacement = isQuiet && !mustShrink ? [...replacements(scopes, isCrowded)].find(isAsked) : undefined;
    const asked = replacement ? [replacement, ...added] : added;
    const fitting = asked.slice(0, Math.max(0, room - this.#wanted.size));
    for (const need of fitting) this.#wanted.set(nameOf(scopeFor(need)), need);
    const isStuck = this.#wanted.size > room || (isQuiet && added.length > 0 && fitting.length === 0);
    if (isComplete && isStuck) this.#leaveOut(admitted, admitted.slice(0, -1), () => true);
    this.#report(admitted);
    const oversized = mustShrink && this.exceedsBudget() ? scopes.filter(hasUnused) : [];
    this.isSettled = isCurrent && hasAll && isQuiet && fitting.length + oversized.length === 0;
    return oversized;
  }

  #candidates(): readonly Candidate[] {
    const { kept, surveys, bytesOf } = this.#options;
    return [...kept.all].flatMap(([key, query]) => {
      const needs = surveys.known.get(key)?.needs ?? new Needs();
      const outline = outlineOf(query.request.document);
      const bytes = storedBytesOf(query) + bytesOf(key);
      return this.#unfit.has(key)
        ? []
        : { key, outline, usedAt: query.usedAt, isInUse: kept.isInUse(key), needs, bytes };
    });
  }

  #leaveOut(
    candidates: readonly Candidate[],
    admitted: readonly Candidate[],
    fitsAlone: (one: Candidate) => boolean,
  ): void {
    const { kept } = this.#options;
    const fitting = new Set(admitted);
    const rivals = admitted.filter(({ isInUse }) => isInUse).map(({ key }) => key);
    for (const candidate of candidates)
      if (!fitting.has(candidate))
        this.#unfit.set(candidate.key, candidate.isInUse && fitsAlone(candidate) ? rivals : []);
    const unused = [...this.#unfit.keys()].filter((key) => !kept.isInUse(key));
    for (const key of unused) this.#unfit.delete(key);
    kept.drop(unused);
  }

  /** V71. Leaves out the newest scope with each row that a queued operation reads. */
  #unpinned(scopes: readonly UsedScope[]): readonly UsedScope[] {
    const { shown, store } = this.#options.session;
    const pinned = new Set<string | undefined>();
    const followed = shown.scopes.filter((scope) => !scope.isDerived || this.#wanted.has(nameOf(scope)));
    for (const { collection, id } of shown.engine?.rowsOfOutbox() ?? [])
      pinned.add(followed.findLast((scope) => scope.collection === collection && store.copy.has(scope.key, id))?.key);
    return scopes.filter(({ key }) => key === undefined || !pinned.has(key));
  }

  #report(admitted: readonly Candidate[]): void {
    const { kept, surveys } = this.#options;
    const failures: Record<string, Errors> = {};
    for (const [family, errors] of this.#refused)
      for (const { key, needs } of admitted)
        if (needs.families.has(family) && !surveys.known.get(key)?.isMet) failures[key] = errors;
    for (const key of this.#unfit.keys()) failures[key] = overBudget;
    kept.setFailures(failures);
  }
}

const hasUnused = ({ key, used, members }: UsedScope): boolean => key !== undefined && used.length < members.length;
