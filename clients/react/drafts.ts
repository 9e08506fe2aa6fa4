/**
 * What a user has typed into the fields of one client. A draft outlives its component until it is saved.
 * A saved draft stays until its field is left or shows another value. So further typing keeps its `basedOn`, and a save
 * that trims the text takes no space from under the cursor.
 */
import { asError } from '../../common/as-error.ts';
import type { Connection } from '../connection/connection.ts';
import { RequestError } from '../connection/request-error.ts';
import { WritableStore } from '../connection/store.ts';
import { contentOf } from './content.ts';

export interface DraftClient {
  readonly connection: Connection;
  basedOn(): string;
  onClear(listener: () => void): void;
}

/** The options, or the context, of a draft's mutation. `status.refused` lists a refusal, as the field may be gone. */
export type SaveOptions = { readonly basedOn: string; readonly waitFor: 'device' };

interface Edit {
  readonly value: unknown;
  readonly save: (options: SaveOptions) => unknown;
  readonly basedOn: string;
  readonly phase: 'unsaved' | 'saving' | 'saved';
  readonly isLeft: boolean;
  readonly error: Error | undefined;
}

/** Libraries report a failure in three ways: they throw, or their result has `error` or `errors`. */
async function failureOf({ save, basedOn }: Edit): Promise<Error | undefined> {
  try {
    const result = await save({ basedOn, waitFor: 'device' });
    if (typeof result !== 'object' || result === null) return undefined;
    if ('error' in result && result.error) return asError(result.error);
    const errors = 'errors' in result && Array.isArray(result.errors) ? result.errors : [];
    return errors.length > 0 ? new RequestError(errors) : undefined;
  } catch (error) {
    return asError(error);
  }
}

export class Drafts {
  readonly edits = new WritableStore<ReadonlyMap<string, Edit>>(new Map());
  readonly #client: DraftClient;
  readonly #pauses = new Map<string, ReturnType<typeof setTimeout>>();

  constructor(client: DraftClient) {
    this.#client = client;
    const discardAll = () => {
      for (const key of this.edits.get().keys()) this.discard(key);
    };
    client.connection.onUser((_, former) => former !== undefined && discardAll());
    client.onClear(discardAll);
  }

  set(key: string, value: unknown, save: Edit['save'], pauseMilliseconds: number): void {
    const basedOn = this.#editAt(key)?.basedOn ?? this.#client.basedOn();
    this.#put(key, { value, save, basedOn, phase: 'unsaved', isLeft: false, error: undefined });
    const pause = setTimeout(() => void this.#save(key), pauseMilliseconds);
    this.#pauses.set(key, pause);
  }

  finish(key: string): void {
    const edit = this.#editAt(key);
    if (edit) this.#put(key, { ...edit, isLeft: true });
    void this.#save(key);
  }

  discard(key: string): void {
    this.#put(key, undefined);
  }

  /** The document no longer has the value with this content. */
  replaced(key: string, former: string): void {
    const edit = this.#editAt(key);
    if (edit?.phase === 'saved' && contentOf(edit.value) === former) this.discard(key);
  }

  async #save(key: string): Promise<void> {
    const { connection } = this.#client;
    // V25. A change of the user discards the draft.
    if (this.#editAt(key) && connection.glance() !== 'same') await connection.presentUser();
    const edit = this.#editAt(key);
    if (edit?.phase !== 'unsaved') return;
    this.#put(key, { ...edit, phase: 'saving' });
    const error = await failureOf(edit);
    const latest = this.#editAt(key);
    if (latest?.save === edit.save) this.#put(key, { ...latest, phase: error ? 'unsaved' : 'saved', error });
  }

  #editAt(key: string): Edit | undefined {
    return this.edits.get().get(key);
  }

  #put(key: string, edit: Edit | undefined): void {
    clearTimeout(this.#pauses.get(key));
    this.#pauses.delete(key);
    const edits = new Map(this.edits.get());
    if (edit === undefined || (edit.isLeft && edit.phase === 'saved')) edits.delete(key);
    else edits.set(key, edit);
    this.#watchPage([...edits.values()].some(({ phase }) => phase !== 'saved'));
    this.edits.set(edits);
  }

  /** A lasting listener of `beforeunload` would keep the page out of Firefox's back/forward cache. */
  #watchPage(hasUnsaved: boolean): void {
    const method = hasUnsaved ? 'addEventListener' : 'removeEventListener';
    // React Native has no events of a page.
    for (const type of ['visibilitychange', 'pagehide', 'beforeunload'])
      globalThis[method]?.(type, this.#leave, { capture: true });
  }

  readonly #leave = (event: Event): void => {
    for (const key of this.edits.get().keys()) void this.#save(key);
    // A closing page may not get to store the mutation, so the browser asks its user.
    if (event.type === 'beforeunload') event.preventDefault();
  };
}
