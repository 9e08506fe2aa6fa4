/** The edits that the server does not have, of all users and texts: in memory, in IndexedDB, and in the other tabs. */
import type { User } from '../connection/users.ts';
import type { Edit, Replacement, StoredTexts } from './stored-texts.ts';

/** @param isOwn whether this page has made the change */
export type EditsListener = (user: User, text: string, added: readonly Edit[], isOwn: boolean) => void;

export class UnsentEdits {
  readonly #byKey = new Map<string, Edit>();
  readonly #byUser = new Map<User, Map<string, Set<Edit>>>();
  readonly #refused = new Set<Edit>();
  readonly #changed: EditsListener;
  #stored: StoredTexts | undefined;
  #tabs: BroadcastChannel | undefined;
  #storing: Promise<unknown> = Promise.resolve();

  constructor(changed: EditsListener) {
    this.#changed = changed;
  }

  /** Takes what earlier pages have left, and from then on stores each change and tells the other tabs. */
  async keepIn(stored: StoredTexts, name: string): Promise<void> {
    this.#stored = stored;
    if (typeof BroadcastChannel !== 'undefined') {
      this.#tabs = new BroadcastChannel(name);
      this.#tabs.onmessage = ({ data }: MessageEvent<Replacement>) => this.#apply(data, false);
      // Node may end meanwhile.
      if ('unref' in this.#tabs && typeof this.#tabs.unref === 'function') this.#tabs.unref();
    }
    this.#apply({ removed: [], added: await stored.edits() }, true);
  }

  stopKeeping(): void {
    this.#tabs?.close();
    [this.#stored, this.#tabs] = [undefined, undefined];
  }

  texts(user: User): readonly string[] {
    return [...(this.#byUser.get(user)?.keys() ?? [])];
  }

  /** In the order in which they came. */
  of(user: User, text: string): ReadonlySet<Edit> {
    return this.#byUser.get(user)?.get(text) ?? new Set();
  }

  refused(user: User, text: string): readonly Edit[] {
    return [...this.#refused].filter((edit) => edit.user === user && edit.text === text);
  }

  replace(removed: Iterable<Edit>, added: readonly Edit[], sent?: Edit): void {
    const replacement = { removed: Array.from(removed, ({ key }) => key), added, sent };
    // If the disk is full, the edit is sent all the same.
    const storing = this.#stored?.replace(replacement).catch(() => undefined);
    this.#storing = Promise.all([this.#storing, storing]).then(() => undefined);
    this.#tabs?.postMessage({ ...replacement, sent: undefined });
    this.#apply(replacement, true);
  }

  /** Resolves once the browser has stored all changes so far, or cannot. */
  get stored(): Promise<unknown> {
    return this.#storing;
  }

  #apply({ removed, added }: Replacement, isOwn: boolean): void {
    const touched = new Map<Set<Edit>, { readonly user: User; readonly text: string; readonly added: Edit[] }>();
    const touch = ({ user, text }: Edit) => {
      const texts = this.#byUser.get(user) ?? new Map<string, Set<Edit>>();
      const edits = texts.get(text) ?? new Set();
      const change = touched.get(edits) ?? { user, text, added: [] };
      this.#byUser.set(user, texts.set(text, edits));
      touched.set(edits, change);
      return { edits, change };
    };
    for (const key of [...removed, ...added.map((edit) => edit.key)]) {
      const edit = this.#byKey.get(key);
      if (edit === undefined) continue;
      touch(edit).edits.delete(edit);
      this.#refused.delete(edit);
      this.#byKey.delete(key);
    }
    for (const edit of added) {
      const { edits, change } = touch(edit);
      edits.add(edit);
      change.added.push(edit);
      this.#byKey.set(edit.key, edit);
      if (edit.errors !== undefined) this.#refused.add(edit);
    }
    for (const [edits, { user, text }] of touched) if (edits.size === 0) this.#byUser.get(user)?.delete(text);
    for (const change of touched.values()) this.#changed(change.user, change.text, change.added, isOwn);
  }
}
