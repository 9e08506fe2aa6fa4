/** V65. What each kept query needs. A survey holds until its reads change, or its scopes come. */

import type { Steps } from '../../../replica/environment/turns.ts';
import { needMetBy } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import { type Survey, surveyOf } from '../../device/needs/survey.ts';
import { sameJson } from '../../device/results.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { needsMetBy } from './arrangement.ts';
import type { KeptQuery } from './kept-queries.ts';

export interface KnownSurvey extends Survey {
  readonly documents: KeptQuery['documents'];
  /** Whether the device had all that the query needs. If not, the query may turn out to need more. */
  readonly isMet: boolean;
}

export class Surveys {
  /** By key, the last survey. */
  readonly known = new Map<string, KnownSurvey>();
  /** Hears of each query that is new, or whose result may have changed. */
  onSurvey: (key: string) => void = () => {};
  readonly #shown: ShownState;
  readonly #changed: () => void;
  /** The keys whose surveys still hold. */
  readonly #current = new Set<string>();
  #met = new Needs();
  #scopes: ShownState['scopes'] = [];
  #outline = '';

  /** @param changed is called if the needs or the scopes have changed */
  constructor(shown: ShownState, changed: () => void) {
    this.#shown = shown;
    this.#changed = changed;
  }

  /** Undefined if the device has no manifest. */
  *of(key: string, query: KeptQuery): Steps<KnownSurvey | undefined> {
    const { request, documents } = query;
    for (let { engine } = this.#shown; engine && !this.isCurrent(key, query); { engine } = this.#shown) {
      const survey = yield* engine.survey(request, documents, surveyOf);
      if (engine !== this.#shown.engine) continue;
      this.notice();
      const former = this.known.get(key);
      const { needs } = survey;
      const isMet = this.#met.hasAll(needs);
      this.known.set(key, { ...survey, documents, isMet });
      this.#current.add(key);
      this.onSurvey(key);
      if (former?.isMet !== isMet || !former.needs.hasAll(needs) || !needs.hasAll(former.needs)) this.#changed();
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
  notice(): void {
    const changes = this.#shown.engine?.takeChanges();
    const { scopes } = this.#shown;
    if (changes === undefined || (changes.isEmpty && scopes === this.#scopes)) return;
    this.#scopes = scopes;
    const provided = scopes.filter(({ isDerived, where }) => isDerived || where?.$each).map(needMetBy);
    const outline = scopes.map(({ key }) => key).join() + provided.map(({ members }) => members.length).join();
    const hasOtherScopes = outline !== this.#outline;
    this.#outline = outline;
    if (hasOtherScopes) this.#met = needsMetBy(provided);
    for (const [key, { reads, needs, isMet }] of this.known) {
      const isTouched = changes.touchesAll || changes.touches(reads.scans, reads.ids);
      if (isTouched || (hasOtherScopes && !(isMet && this.#met.hasAll(needs)))) this.#current.delete(key);
    }
    if (hasOtherScopes) this.#changed();
  }
}
