/** Knows what each kept query needs (V65). A survey holds until its rows change, or its scopes come. */
import type { Steps } from '../../../replica/environment/turns.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { type Survey, surveyOf } from '../../device/needs/survey.ts';
import { sameJson } from '../../device/results.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { memberCountOf, needsOf, unionOf } from './arrangement.ts';
import type { KeptQuery } from './kept-queries.ts';
import { meetsAll } from './widening.ts';

export interface KnownSurvey extends Survey {
  readonly documents: KeptQuery['documents'];
  /** Whether the device had all that the query needs. If not, the query may turn out to need more. */
  readonly isMet: boolean;
}

export interface SurveysOptions {
  readonly shown: ShownState;
  /** Is called if the needs or the scopes have changed. */
  changed(): void;
  /** Is called for each query that is new, or whose result may have changed. */
  surveyed(key: string): void;
  /** An older leader would never load what the spare rows of a range need. */
  hasOlderTab(): boolean;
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
  #includesSpareRows = true;

  constructor(options: SurveysOptions) {
    this.#options = options;
  }

  /** Surveys a query again if that is due. @returns undefined if the device has no manifest */
  *of(key: string, query: KeptQuery): Steps<KnownSurvey | undefined> {
    const { shown } = this.#options;
    const { request, documents } = query;
    const run: typeof surveyOf = (ground, plan, rows) => surveyOf(ground, plan, rows, this.#includesSpareRows);
    for (let { engine } = shown; engine && !this.isCurrent(key, query); { engine } = shown) {
      const survey = yield* engine.survey(request, documents, run);
      if (engine === shown.engine) this.#take(key, survey, documents);
    }
    return this.known.get(key);
  }

  isCurrent(key: string, { documents }: KeptQuery): boolean {
    return this.#current.has(key) && sameJson(this.known.get(key)?.documents, documents);
  }

  drop(keys: readonly string[]): void {
    for (const key of keys) {
      this.known.delete(key);
      this.#current.delete(key);
    }
  }

  /** Finds the surveys that the changes since the last call have outdated. */
  invalidate(): void {
    const { shown, hasOlderTab } = this.#options;
    if (this.#includesSpareRows && hasOlderTab()) {
      this.#includesSpareRows = false;
      this.#current.clear();
    }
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

  #take(key: string, survey: Survey, documents: KeptQuery['documents']): void {
    this.invalidate();
    const former = this.known.get(key);
    const { needs } = survey;
    const isMet = meetsAll(this.#met, needs);
    this.known.set(key, { ...survey, documents, isMet });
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
