/** Decides whether a later operation may overtake those that wait, by comparing the documents that they touch. */
import type { Footprint } from './engine-types.ts';

export class HeldFootprints {
  readonly #touched = new Set<string>();
  readonly #decided = new Set<string>();
  #isEmpty = true;
  #hasUnknown = false;

  add(footprint: Footprint | undefined): void {
    this.#isEmpty = false;
    this.#hasUnknown ||= footprint === undefined;
    for (const key of [...(footprint?.changes ?? []), ...(footprint?.needs ?? [])]) this.#touched.add(key);
    for (const key of footprint?.decides ?? []) this.#decided.add(key);
  }

  mayPass(footprint: Footprint | undefined): boolean {
    if (this.#isEmpty) return true;
    if (this.#hasUnknown || footprint === undefined) return false;
    const { changes, needs } = footprint;
    return !changes.some((key) => this.#touched.has(key)) && !needs.some((key) => this.#decided.has(key));
  }
}
