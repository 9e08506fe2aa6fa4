/** Caches the watches that have ended last, so that a return to a screen computes only what has changed since. */
import { leftWatchLimits } from '../../common/limits/devices.ts';
import type { LocalRequest } from './engine-types.ts';
import { Changes } from './reads.ts';
import type { Watch } from './watch.ts';

interface LeftWatch {
  readonly watch: Watch;
  /** Those between the end of this watch and the end of the next. So a change is noted once, and not for each watch. */
  readonly changes: Changes;
}

export class LeftWatches {
  /** The oldest is first. */
  readonly #left: LeftWatch[] = [];

  add(watch: Watch): void {
    if (!watch.isReusable || watch.size > leftWatchLimits.objects) return;
    watch.suspend();
    this.#left.push({ watch, changes: new Changes() });
    while (this.#isOverfull()) this.#left.shift();
  }

  notice(changes: Changes): void {
    this.#left.at(-1)?.changes.addAll(changes);
  }

  /** @returns a watch of the same operation and variables, which knows all the changes since its end */
  take(request: LocalRequest): Watch | undefined {
    const place = this.#left.findIndex(({ watch }) => watch.isOf(request));
    const found = this.#left[place];
    if (found === undefined) return undefined;
    const { watch, changes } = found;
    this.#left.splice(place, 1);
    if (place > 0) this.#left[place - 1]?.changes.addAll(changes);
    for (const later of this.#left.slice(place)) changes.addAll(later.changes);
    watch.resume(request, changes);
    return watch;
  }

  #isOverfull(): boolean {
    const objects = this.#left.reduce((sum, { watch, changes }) => sum + watch.size + changes.size, 0);
    return this.#left.length > leftWatchLimits.watches || objects > leftWatchLimits.objects;
  }
}
