/**
 * Decides, in the leading tab, which derived scopes the device syncs. A device may have 100 scopes, but a thousand
 * queries, so similar needs share a scope. A replaced scope is dropped only once its successor has loaded.
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import type { RequestError } from '../../connection/request-error.ts';
import type { FamilyName } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { nameOf, type ScopeName } from '../rows/scopes.ts';
import {
  additions,
  type HeldScope,
  type MergeOptions,
  memberCountOf,
  needsMetBy,
  needsOf,
  replacements,
  type ScopeNeeds,
  type UsedScope,
  unionOf,
  withUses,
} from './arrangement.ts';
import { type Admission, Admissions, exceedsBudget } from './budget.ts';
import { crowdedOut, type Errors, exceedsAlone, notStored, tooManyRows } from './errors.ts';
import { scopesOfOutbox } from './eviction.ts';
import type { SyncHost } from './host.ts';
import { type KeptQueries, storedBytesOf } from './kept-queries.ts';
import type { Budget } from './options.ts';
import type { Preloads } from './preloads.ts';
import { scopeMeeting } from './ranges.ts';
import { type Candidate, ranked, type Standing } from './ranking.ts';
import type { Surveys } from './surveys.ts';
import { countRanges, Widening } from './widening.ts';

export interface PlannerOptions {
  readonly host: SyncHost;
  readonly kept: KeptQueries;
  readonly preloads: Preloads;
  readonly surveys: Surveys;
  readonly budget: Budget;
  /** The sync refuses a derived scope with more rows. */
  readonly mostRows: number;
  /** The size of the server's values that are stored for a query. */
  bytesOf(key: string): number;
  /** Asks for another plan. */
  changed(): void;
}

/** A query that does not fit. It stays out, or it would load and leave again and again. */
interface Exclusion {
  readonly errors: Errors;
  /** The queries in use that have crowded it out. It gets another chance when one of them ends. */
  readonly rivals: readonly string[];
  /** Visits and preloads have different shares of the budget, so a change between them gives another chance too. */
  readonly standing: Standing;
}

/** What one plan starts from. */
interface Situation {
  readonly held: readonly HeldScope[];
  readonly loaded: readonly HeldScope[];
  /** What the loaded scopes provide. */
  readonly met: Needs;
  /** The number of scopes that the declared ones leave. */
  readonly room: number;
  readonly combinesRanges: boolean;
  readonly candidates: readonly Candidate[];
  readonly admissions: Admissions;
  readonly admission: Admission;
}

/** From this share of its scopes on, a device merges any two. */
const crowdedShare = 0.8;

/** Up to so many ranges, and so many pages of ranges, each has a scope of its own. */
const fewRanges = { all: 6, windows: 24 };

export class Planner {
  /** Whether the device has all that its queries need, or cannot get it. */
  isSettled = false;
  /** The keys of the queries that the last plan has admitted, and whose scopes were all loaded. */
  ready: ReadonlySet<string> = new Set();
  readonly #options: PlannerOptions;
  /** Oldest first. */
  #wanted = new Map<ScopeName, ScopeNeeds>();
  /** The families that the server has refused. They get no further scope until the next connection. */
  readonly #refused = new Map<FamilyName, Errors>();
  readonly #excluded = new Map<string, Exclusion>();
  /** By key, the needs of the queries whose windows the last plan has widened to whole ranges. */
  readonly #widened = new Map<string, Needs>();
  /** The keys of the queries whose whole ranges have not fitted, so that they keep their windows. */
  readonly #tooWide = new Set<string>();
  /** By key, the queries that a full storage has excluded in vain. @see retryWithRoom */
  readonly #retries = new Map<string, 'due' | 'made'>();

  constructor(options: PlannerOptions) {
    this.#options = options;
  }

  get names(): readonly ScopeName[] {
    return [...this.#wanted.keys()];
  }

  exceedsBudget(added: readonly ScopeNeeds[] = []): boolean {
    const { kept, bytesOf, budget } = this.#options;
    let bytes = 0;
    for (const [key, query] of kept.all) bytes += storedBytesOf(query) + bytesOf(key);
    return exceedsBudget([...this.#held(), ...added.map((needs) => ({ needs, bytes: 0 }))], bytes, budget);
  }

  /** Starts over from the scopes of the store. */
  begin(): void {
    const stored = this.#options.host.store.copy.scopes.filter(({ isDerived }) => isDerived);
    this.#wanted = new Map(stored.map((scope) => [nameOf(scope), needsOf(scope)]));
    this.isSettled = false;
    this.ready = new Set();
  }

  refuse(name: ScopeName, { code, errors }: RequestError): void {
    const { surveys, mostRows } = this.#options;
    const refused = this.#wanted.get(name);
    if (refused === undefined) return;
    this.#wanted.delete(name);
    const lost = unionOf(additions(needsMetBy(this.#held()), unionOf(refused), false).flat());
    if (code !== 'PAYLOAD_TOO_LARGE' || lost.families.size === 0) {
      for (const { family } of refused) this.#refused.set(family, errors);
      return;
    }
    for (const [key, survey] of surveys.known) {
      const needs = this.#widened.get(key) ?? survey.needs;
      if (needs.some((family, member, size) => lost.sizeOf(family, member) === size))
        this.#passOver(key, tooManyRows(mostRows), []);
    }
  }

  /** The next connection may reach a server with other definitions. */
  forgetRefusals(): void {
    this.#refused.clear();
  }

  /** Stops syncing a query until its use ends. The server answers it meanwhile. */
  exclude(key: string, errors: Errors, rivals: readonly string[] = []): void {
    const { kept, preloads } = this.#options;
    this.#excluded.set(key, { errors, rivals, standing: preloads.standingOf(key) });
    kept.setSynced(key, false);
    preloads.noteDropped([key]);
  }

  /**
   * The storage has stayed full without the excluded queries, so something else may have filled it. They are synced
   * again when it has room, but only once, because a browser that frees deleted data late looks the same.
   */
  retryWithRoom(): void {
    for (const [key, { errors }] of this.#excluded)
      if (errors === notStored && !this.#retries.has(key)) this.#retries.set(key, 'due');
  }

  isExcluded(key: string): boolean {
    return this.#excluded.has(key);
  }

  /**
   * @param knowsAll whether the stored queries have been read. Until then, no scope may go.
   * @returns the loaded scopes that must give up their unused members at once
   */
  plan(knowsAll: boolean): readonly UsedScope[] {
    const { kept, surveys, changed } = this.#options;
    const situation = this.#assess();
    const { met, admission } = situation;
    const isComplete = knowsAll && [...kept.all.keys()].every((key) => surveys.known.has(key));
    const isCurrent = [...kept.all].every(([key, query]) => surveys.isCurrent(key, query));
    const hasAll = isCurrent && !this.#awaitsScope(admission.needs, met);
    const tooWideCount = this.#tooWide.size;
    if (isComplete) this.#leaveOut(situation);
    const { isIdle, oversized } = this.#arrange(situation, isComplete, hasAll);
    const hasFallenBack = this.#tooWide.size > tooWideCount;
    this.#report(admission.admitted);
    this.ready = new Set(isComplete ? this.#readyAmong(admission.admitted, met) : []);
    this.isSettled = hasAll && isIdle && !hasFallenBack;
    if (hasFallenBack) changed();
    return oversized;
  }

  /**
   * Adds, merges and lets go of scopes.
   * @param isComplete whether each kept query has been surveyed @param hasAll whether no query waits for a scope
   */
  #arrange(situation: Situation, isComplete: boolean, hasAll: boolean) {
    const { held, loaded, room, combinesRanges, admission } = situation;
    const added = this.#additionsFor(situation);
    const isCrowded = held.length + added.length > crowdedShare * room;
    const mustShrink = isComplete && this.exceedsBudget(added);
    // A query that lacks a page does not know yet which of the present scopes it needs below that page.
    const mayTidy = isComplete && (hasAll || isCrowded || mustShrink);
    const scopes = mayTidy ? this.#tidy(situation) : [];
    const isQuiet = loaded.length === held.length && this.#wanted.size === held.length;
    const merged = isQuiet && !mustShrink ? this.#replacement(scopes, { isCrowded, combinesRanges }) : [];
    const hasAdded = this.#want([...merged, ...added], room);
    const isStuck = this.#wanted.size > room || (isQuiet && added.length > 0 && !hasAdded);
    if (isComplete && isStuck) this.#leaveOutLast(admission.admitted);
    const oversized = mustShrink ? this.#oversized(scopes) : [];
    return { isIdle: isQuiet && !hasAdded && oversized.length === 0, oversized };
  }

  #held(): readonly HeldScope[] {
    const { shown, store } = this.#options.host;
    const keys = new Map(shown.scopes.map((scope) => [nameOf(scope), scope.key]));
    return Array.from(this.#wanted, ([name, needs]) => {
      const key = keys.get(name);
      return { name, needs, key, bytes: key === undefined ? 0 : store.copy.charactersOf(key) + name.length };
    });
  }

  #assess(): Situation {
    const { host, budget } = this.#options;
    const held = this.#held();
    const room = Math.max(0, syncLimits.scopes - host.declaredScopes.length);
    this.#readmit();
    const surveyed = ranked(this.#candidates(), budget);
    const ranges = countRanges(surveyed);
    // Declared scopes may leave little room.
    const few = (usual: number) => (usual * room) / syncLimits.scopes;
    const combinesRanges = ranges.all > few(fewRanges.all);
    this.#widened.clear();
    const candidates = ranges.windows > few(fewRanges.windows) ? this.#widen(surveyed, held) : surveyed;
    const admissions = new Admissions(held, budget, room, combinesRanges);
    const admission = admissions.admit(candidates);
    const loaded = held.filter(({ key }) => key !== undefined);
    return { held, loaded, met: needsMetBy(loaded), room, combinesRanges, candidates, admissions, admission };
  }

  #readmit(): void {
    const { host, kept } = this.#options;
    for (const [key, retry] of this.#retries) {
      if (!kept.all.has(key)) this.#retries.delete(key);
      else if (retry === 'due' && host.store.error.get() === undefined) {
        this.#retries.set(key, 'made');
        this.#excluded.delete(key);
      }
    }
    for (const [key, exclusion] of this.#excluded) if (this.#mayFitNow(key, exclusion)) this.#excluded.delete(key);
    for (const key of this.#tooWide) if (!kept.all.has(key)) this.#tooWide.delete(key);
  }

  #mayFitNow(key: string, { errors, rivals, standing }: Exclusion): boolean {
    const { kept, preloads } = this.#options;
    if (rivals.some((rival) => !kept.isInUse(rival))) return true;
    if (standing === 'visited') return preloads.standingOf(key) === 'pending';
    // A query that has failed as a preload may still be on a screen. A full storage has no share for visits.
    return preloads.standingOf(key) === 'visited' && kept.isInUse(key) && errors !== notStored;
  }

  #candidates(): readonly Candidate[] {
    const { kept, preloads, surveys, bytesOf } = this.#options;
    return [...kept.all]
      .filter(([key]) => !this.#excluded.has(key))
      .map(([key, query]) => ({
        key,
        document: query.request.document,
        standing: preloads.standingOf(key),
        usedAt: query.usedAt,
        isInUse: kept.isInUse(key),
        needs: surveys.known.get(key)?.needs ?? new Needs(),
        bytes: storedBytesOf(query) + bytesOf(key),
      }));
  }

  #widen(candidates: readonly Candidate[], held: readonly HeldScope[]): readonly Candidate[] {
    const widening = new Widening(needsMetBy(held), this.#options.host.shown.scopes);
    return candidates.map((candidate) => {
      const wide = this.#tooWide.has(candidate.key) ? candidate : widening.apply(candidate);
      if (wide !== candidate) this.#widened.set(wide.key, wide.needs);
      return wide;
    });
  }

  #isAsked(family: FamilyName): boolean {
    return !this.#refused.has(family);
  }

  #additionsFor({ held, admission, combinesRanges }: Situation): readonly ScopeNeeds[] {
    const asked = new Needs();
    for (const [family, sizes] of admission.needs.families)
      if (this.#isAsked(family)) asked.families.set(family, sizes);
    return additions(needsMetBy(held), asked, combinesRanges);
  }

  /** Excludes the queries that were not admitted, and drops those of them that no tab is using. */
  #leaveOut({ candidates, admissions, admission: { admitted, exceeded } }: Situation): void {
    const { budget } = this.#options;
    const rivals = keysInUse(admitted);
    for (const candidate of candidates) {
      const { key, isInUse } = candidate;
      const limit = exceeded.get(key);
      if (limit === undefined) continue;
      const alone = admissions.admit([candidate]).exceeded.get(key);
      // Windows have fewer rows than their ranges, but they do not help against any other limit.
      if (limit !== 'bytes') this.#widened.delete(key);
      if (alone) this.#passOver(key, exceedsAlone(alone, budget), []);
      else this.#passOver(key, crowdedOut(limit, budget), isInUse ? rivals : []);
    }
    this.#dropUnused(new Set(candidates.map(({ key }) => key)));
  }

  /** The scopes have run out although the estimate has admitted all these queries. */
  #leaveOutLast(admitted: readonly Candidate[]): void {
    const last = admitted.at(-1);
    const rivals = last?.isInUse ? keysInUse(admitted.slice(0, -1)) : [];
    if (last) this.exclude(last.key, crowdedOut('scopes', this.#options.budget), rivals);
    this.#dropUnused();
  }

  /** A query whose whole ranges do not fit is tried with its windows first. */
  #passOver(key: string, errors: Errors, rivals: readonly string[]): void {
    if (this.#widened.has(key)) this.#tooWide.add(key);
    else this.exclude(key, errors, rivals);
  }

  /** @param ranked the keys that the ranking has found worth keeping */
  #dropUnused(ranked?: ReadonlySet<string>): void {
    const { kept } = this.#options;
    const isLeftOut = (key: string) => this.#excluded.has(key) || ranked?.has(key) === false;
    kept.drop([...kept.all.keys()].filter((key) => isLeftOut(key) && !kept.isInUse(key)));
    for (const key of this.#excluded.keys()) if (!kept.all.has(key)) this.#excluded.delete(key);
  }

  /** Lets go of the scopes that nothing needs. @returns all scopes that may be replaced */
  #tidy({ held, met, admission }: Situation): readonly UsedScope[] {
    const { host, surveys, preloads } = this.#options;
    const needed = new Needs();
    needed.addAll(admission.needs);
    // A query keeps its windows until its whole ranges have loaded.
    for (const [key, needs] of this.#widened)
      if (!met.hasAll(needs)) needed.addAll(surveys.known.get(key)?.needs ?? needs);
    // A preload that is being rejected keeps its rows for that moment, because a screen may show the same query.
    for (const key of this.#excluded.keys())
      if (preloads.standingOf(key) === 'pending') needed.addAll(surveys.known.get(key)?.needs ?? new Needs());
    const followed = host.shown.scopes.filter((scope) => !scope.isDerived || this.#wanted.has(nameOf(scope)));
    const pinned = scopesOfOutbox(host, followed);
    const scopes = withUses(held, needed).filter(({ key }) => key === undefined || !pinned.has(key));
    for (const { name, used } of scopes) if (used.length === 0) this.#wanted.delete(name);
    return scopes;
  }

  /** One at a time, because the device has a union beside its parts until it has loaded. */
  #replacement(scopes: readonly UsedScope[], options: MergeOptions): readonly ScopeNeeds[] {
    for (const needs of replacements(scopes, options))
      if (needs.every(({ family }) => this.#isAsked(family))) return [needs];
    return [];
  }

  /** @returns whether any of the scopes has found room */
  #want(scopes: readonly ScopeNeeds[], room: number): boolean {
    const fitting = scopes.slice(0, Math.max(0, room - this.#wanted.size));
    for (const needs of fitting) this.#wanted.set(nameOf(scopeMeeting(needs)), needs);
    return fitting.length > 0;
  }

  #oversized(scopes: readonly UsedScope[]): readonly UsedScope[] {
    const hasUnused = ({ key, used, needs }: UsedScope) =>
      key !== undefined && memberCountOf(used) < memberCountOf(needs);
    return this.exceedsBudget() ? scopes.filter(hasUnused) : [];
  }

  #awaitsScope(needs: Needs, met: Needs): boolean {
    return needs.some((family, member, size) => this.#isAsked(family) && !met.has(family, member, size));
  }

  #readyAmong(admitted: readonly Candidate[], met: Needs): readonly string[] {
    const { kept, surveys } = this.#options;
    const isReady = ({ key, needs }: Candidate) => {
      const query = kept.all.get(key);
      const isMet = query !== undefined && surveys.isCurrent(key, query) && surveys.known.get(key)?.isMet === true;
      return isMet && !this.#awaitsScope(needs, met);
    };
    return admitted.filter(isReady).map(({ key }) => key);
  }

  /** Tells all tabs which queries get no scopes, so that none of them waits for these. */
  #report(admitted: readonly Candidate[]): void {
    const { kept, surveys } = this.#options;
    const failures: Record<string, Errors> = {};
    for (const { key, needs } of this.#refused.size > 0 ? admitted : []) {
      const errors = [...needs.families.keys()].map((family) => this.#refused.get(family)).find(Boolean);
      if (errors && !surveys.known.get(key)?.isMet) failures[key] = errors;
    }
    for (const [key, { errors }] of this.#excluded) failures[key] = errors;
    kept.setFailures(failures);
  }
}

const keysInUse = (candidates: readonly Candidate[]): readonly string[] =>
  candidates.filter(({ isInUse }) => isInUse).map(({ key }) => key);
