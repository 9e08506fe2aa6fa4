/** The outbox's writes to the texts of a collection, as Yjs updates by user and text. */
import { nobody, type User } from '../connection/users.ts';
import { nothingSeen, type OutboxWrite, pushRequest } from '../outbox/outbox-write.ts';
import type { WriteChanges } from '../outbox/write-store.ts';
import { fromBase64, toBase64 } from './updates.ts';

export interface EditContent {
  /** Without a token, the result of `visitorAfter`. */
  readonly user: User;
  readonly text: string;
  readonly update: Uint8Array;
  /** The other fields of its document, as JSON. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** An update that the server does not have. */
export interface Edit extends EditContent {
  readonly write: OutboxWrite;
}

/** @param added new edits of the text, if any */
export type EditsListener = (user: User, text: string, added: readonly Edit[]) => void;

export const isRefused = ({ write }: Edit): boolean => write.state === 'refused';

export const isWaiting = (edit: Edit): boolean => !isRefused(edit);

const afterPrefix = `${nobody} after `;

/** Edits without a token are kept apart by who was signed in before, as they may be that user's. */
export const visitorAfter = (formerUser: User | undefined): User => (formerUser ? afterPrefix + formerUser : nobody);

export const formerUserOf = (user: User): User | undefined =>
  user.startsWith(afterPrefix) ? user.slice(afterPrefix.length) : undefined;

/** Null for a visitor, whose edits the outbox gives to a user later. */
export const ownerOf = (user: User): User | null => (user.startsWith(nobody) ? null : user);

export function writeOf(
  { user, text, update, fields }: EditContent,
  time: number,
  write: Omit<OutboxWrite, 'ids' | 'user' | 'made'>,
): OutboxWrite {
  const rows = [{ newDocumentState: { ...fields, _id: write.key, text, update: toBase64(update) } }];
  // With a `causality`, the server knows that a later removal by this device had seen the edit.
  const request = {
    ...pushRequest(write.collection, { rows }, { basedOn: nothingSeen, writtenAt: time }),
    mayRepeat: true,
  };
  const made = { first: time, last: time };
  const formerUser = formerUserOf(user);
  return { ...write, request, ids: [text], user: ownerOf(user), formerUser, made, needsSource: true };
}

export function editOf(write: OutboxWrite): Edit {
  const { _id, text, update, ...fields } = Object(write.request?.body).rows[0].newDocumentState;
  return { write, user: write.user ?? visitorAfter(write.formerUser), text, update: fromBase64(update), fields };
}

export class UnsentEdits {
  readonly #byKey = new Map<string, Edit>();
  readonly #byUser = new Map<User, Map<string, Map<string, Edit>>>();
  readonly #refused = new Set<Edit>();
  readonly #changed: EditsListener;

  constructor(changed: EditsListener) {
    this.#changed = changed;
  }

  texts(user: User): readonly string[] {
    return [...(this.#byUser.get(user)?.keys() ?? [])];
  }

  /** In the order in which they came. */
  of(user: User, text: string): readonly Edit[] {
    return [...(this.#byUser.get(user)?.get(text)?.values() ?? [])];
  }

  firstWaiting(user: User, text: string): Edit | undefined {
    for (const edit of this.#byUser.get(user)?.get(text)?.values() ?? []) if (isWaiting(edit)) return edit;
    return undefined;
  }

  refused(user: User, text: string): readonly Edit[] {
    return [...this.#refused].filter((edit) => edit.user === user && edit.text === text);
  }

  update(changes: WriteChanges, source: string): void {
    const touched = new Map<
      Map<string, Edit>,
      { readonly user: User; readonly text: string; readonly added: Edit[] }
    >();
    const touch = ({ user, text }: Edit) => {
      const texts = this.#byUser.get(user) ?? new Map<string, Map<string, Edit>>();
      const edits = texts.get(text) ?? new Map<string, Edit>();
      const change = touched.get(edits) ?? { user, text, added: [] };
      this.#byUser.set(user, texts.set(text, edits));
      touched.set(edits, change);
      return { edits, change };
    };
    const timeOf = (write: OutboxWrite | undefined) => write?.made.last ?? 0;
    for (const [key, write] of [...changes].sort(([, one], [, other]) => timeOf(one) - timeOf(other))) {
      const [former, edit] = [this.#byKey.get(key), write?.source === source ? editOf(write) : undefined];
      if (former !== undefined) {
        if (former.user !== edit?.user) touch(former).edits.delete(key);
        this.#refused.delete(former);
        this.#byKey.delete(key);
      }
      if (edit === undefined) continue;
      const { edits, change } = touch(edit);
      if (!edits.has(key)) change.added.push(edit);
      edits.set(key, edit);
      this.#byKey.set(key, edit);
      if (isRefused(edit)) this.#refused.add(edit);
    }
    for (const [edits, { user, text }] of touched) if (edits.size === 0) this.#byUser.get(user)?.delete(text);
    for (const { user, text, added } of touched.values()) this.#changed(user, text, added);
  }
}
