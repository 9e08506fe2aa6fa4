/**
 * What a writer reads of their own versions in a collection without the rule `access.history` (H7).
 *
 * A version has the whole document. So a like would preserve a text for whoever gave it, after the text's author has
 * edited it out. A version therefore loses each field that somebody else has written since, unless the version itself
 * changed that field. Its writer could get such a value back with an undo anyway.
 */
import { documentValue, valueAt } from '../replica/crdt/document.ts';
import { writtenPaths } from '../replica/crdt/written-paths.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { withoutHidden } from '../replica/query/hidden-fields.ts';
import { isWithin, type Path, readKeypath } from '../replica/values/keypath.ts';
import { equalValues } from '../replica/values/value.ts';
import type { DocumentVersion, Versions } from '../replica/versions.ts';
import type { PastChange } from './seen-change.ts';

/** Takes the versions of one document, newest first. */
export class OwnVersions {
  readonly #versions: Versions;
  readonly #subject: string;
  /** What others have written in the versions from `#reached` on. */
  readonly #keypaths = new Set<string>();
  #isReplaced = false;
  #reached: number | undefined;

  constructor(versions: Versions, subject: string) {
    this.#versions = versions;
    this.#subject = subject;
  }

  has(version: DocumentVersion): boolean {
    return version.subject === this.#subject;
  }

  /** @param seen what the rules show of the version */
  *narrowed<Seen extends PastChange>(version: DocumentVersion, seen: Seen): Steps<Seen> {
    const { before, after } = seen;
    // A creation and a removal change every field.
    if (before === undefined || after === undefined) return seen;
    yield* this.#readDownTo(version);
    const written = seen.paths.map(readKeypath);
    const isChanged = (path: Path) =>
      written.some((own) => isWithin(path, own)) &&
      !equalValues(valueAt(before.state, path), valueAt(after.state, path));
    const ofOthers = this.#isReplaced
      ? [before, after].flatMap(({ state }) => Object.keys(documentValue(state)).map((key) => [key]))
      : Array.from(this.#keypaths, readKeypath);
    const withheld = ofOthers.filter((path) => !isChanged(path));
    return { ...seen, before: withoutHidden(before, withheld), after: withoutHidden(after, withheld) };
  }

  *#readDownTo(version: DocumentVersion): Steps<void> {
    for (const later of this.#versions.ofDocument(version, this.#reached)) {
      if (this.#isReplaced || later.number <= version.number) return;
      this.#reached = later.number;
      if (!this.has(later) && !later.isIdle) this.#note(later);
      yield;
    }
  }

  #note({ kind, writes }: DocumentVersion): void {
    // A removal that leaves a remnant is an update of the root.
    this.#isReplaced = kind !== 'updated' || writes.some((write) => write.kind === 'remove' && write.path.length === 0);
    for (const keypath of writtenPaths(writes)) this.#keypaths.add(keypath);
  }
}
