/** JSON in `localStorage`. Workers and Node have none, and a browser may refuse it. */
import type { Encryption } from './storage.ts';

export const isPage = (): boolean => globalThis.addEventListener !== undefined;

/** From version 25 on, Node has a getter that prints a warning. A polyfill is a plain value. */
const mayLook = (): boolean => isPage() || !Object.getOwnPropertyDescriptor(globalThis, 'localStorage')?.get;

export const hasLocalStorage = (): boolean => mayLook() && 'localStorage' in globalThis;

export function localItems<Item>(prefix: string): (readonly [name: string, item: Item])[] {
  const names = orNone(() => Object.keys(localStorage).filter((name) => name.startsWith(prefix)));
  return names.flatMap((name) => orNone(() => [[name, Object(JSON.parse(localStorage.getItem(name) ?? ''))] as const]));
}

/** @param item undefined removes it @returns false if `localStorage` is missing or full */
export function setLocalItem(name: string, item: object | undefined): boolean {
  const set = () => (item ? localStorage.setItem(name, JSON.stringify(item)) : localStorage.removeItem(name));
  return orNone(() => [set()]).length > 0;
}

/**
 * Stores an item encrypted, or not at all.
 * @param label stays readable @returns false if the key is not at hand, or as `setLocalItem` does
 */
export function setSealedItem(name: string, item: object, encryption: Encryption, label?: string): boolean {
  const sealed = encryption.seal(name, item);
  return sealed !== undefined && setLocalItem(name, { label, sealed });
}

export interface SealedItem {
  readonly label?: string;
  readonly sealed: string;
}

/** The plain items, and those that the key opens. */
export function readableItems<Item extends object>(prefix: string, encryption?: Encryption): Map<string, Item> {
  const items = new Map<string, Item>();
  for (const [name, stored] of localItems<Item | SealedItem>(prefix)) {
    // The items of one prefix have one type, sealed or not.
    const item = 'sealed' in stored ? (encryption?.unseal(name, stored.sealed) as Item | undefined) : stored;
    if (item !== undefined) items.set(name, item);
  }
  return items;
}

/** Gives the other tabs a `storage` event with the item, and leaves nothing stored. */
export function flashLocalItem(name: string, item: object): void {
  setLocalItem(name, item);
  setLocalItem(name, undefined);
}

function orNone<Item>(read: () => Item[]): Item[] {
  try {
    return mayLook() ? read() : [];
  } catch {
    return [];
  }
}
