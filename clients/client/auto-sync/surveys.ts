/**
 * Caches which rows each kept query needs. A query is surveyed again when its rows change, or its scopes have loaded.
 */
import type { Steps } from '../../../replica/environment/turns.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { type Survey, surveyOf } from '../../device/needs/survey.ts';
import { sameJson } from '../../device/results.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { memberCountOf, needsOf, unionOf } from './arrangement.ts';
import type { KeptQuery } from './kept-queries.ts';
import { meetsAll } from './widening.ts';

export interface KnownSurvey extends Survey {
  readonly documents: KeptQuery['documents'];
  /** The stored values from which it has taken its counts. */
  readonly values: ServerValues | undefined;
  /** Whether the device had all that the query needs. If not, the query may turn out to need more. */
  readonly isMet: boolean;
}

export interface SurveysOptions {
  readonly shown: ShownState;
  valuesOf(key: string): ServerValues | undefined;
  /** Is called if the needs or the scopes have changed. */
  changed(): void;
  /** Is called for each query that is new, or whose result may have changed. */
  surveyed(key: string): void;
}

export class Surveys {
  /** By key, the last survey. */
  readonly known = new Map<string, KnownSurvey>();
  readonly #options: SurveysOptions;
  /** The keys whose surveys still hold. */
  readonly #current = new Set<string>();
  #met = new Needs();
  #scopes: ShownState['scopes'] = [];
  /** Differs whenever the scopes provide something else. */
  #fingerprint = '';

  constructor(options: SurveysOptions) {
    this.#options = options;
  }

  /** Surveys a query again if that is due. @returns undefined if the device has no manifest */
  *of(key: string, query: KeptQuery): Steps<KnownSurvey | undefined> {
    const { shown, valuesOf } = this.#options;
    const { request, documents } = query;
    for (let { engine } = shown; engine && !this.isCurrent(key, query); { engine } = shown) {
      const values = valuesOf(key);
      const run: typeof surveyOf = (ground, plan, rows) => surveyOf(ground, plan, rows, { values });
      const survey = yield* engine.survey(request, documents, run);
      if (engine === shown.engine) this.#take(key, { ...survey, documents, values });
    }
    return this.known.get(key);
  }

  isCurrent(key: string, { documents }: KeptQuery): boolean {
    const known = this.known.get(key);
    if (known?.dependsOnCounts && known.values !== this.#options.valuesOf(key)) return false;
    return this.#current.has(key) && sameJson(known?.documents, documents);
  }

  drop(keys: readonly string[]): void {
    for (const key of keys) {
      this.known.delete(key);
      this.#current.delete(key);
    }
  }

  /** Finds the surveys that the changes since the last call have outdated. */
  invalidate(): void {
    const { shown } = this.#options;
    const changes = shown.engine?.takeChanges();
    if (changes === undefined || (changes.isEmpty && shown.scopes === this.#scopes)) return;
    const hasOtherScopes = this.#takeScopes(shown.scopes);
    for (const [key, { reads, needs, isMet }] of this.known) {
      const isTouched = changes.touchesAll || changes.touches(reads.scans, reads.ids);
      const staysMet = () => isMet && meetsAll(this.#met, needs);
      if (isTouched || (hasOtherScopes && !staysMet())) this.#current.delete(key);
    }
    if (hasOtherScopes) this.#options.changed();
  }

  #take(key: string, survey: Omit<KnownSurvey, 'isMet'>): void {
    this.invalidate();
    const former = this.known.get(key);
    const { needs } = survey;
    const isMet = meetsAll(this.#met, needs);
    this.known.set(key, { ...survey, isMet });
    this.#current.add(key);
    this.#options.surveyed(key);
    const isSame = former?.isMet === isMet && former.needs.hasAll(needs) && needs.hasAll(former.needs);
    if (!isSame) this.#options.changed();
  }

  /** @returns whether the scopes provide something else than before */
  #takeScopes(scopes: ShownState['scopes']): boolean {
    const provided = scopes.filter(({ isDerived, where }) => isDerived || where?.$each).map(needsOf);
    const fingerprint = scopes.map(({ key }) => key).join() + provided.map(memberCountOf).join();
    this.#scopes = scopes;
    if (fingerprint === this.#fingerprint) return false;
    this.#fingerprint = fingerprint;
    this.#met = unionOf(provided.flat());
    return true;
  }
}
