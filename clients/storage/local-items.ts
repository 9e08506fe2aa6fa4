/** JSON in `localStorage`. Workers and Node have none, and a browser may refuse it. */

export const isPage = (): boolean => globalThis.addEventListener !== undefined;

/** From version 25 on, Node has a getter that prints a warning. A polyfill is a plain value. */
const mayLook = (): boolean => isPage() || !Object.getOwnPropertyDescriptor(globalThis, 'localStorage')?.get;

export function localItems<Item>(prefix: string): (readonly [name: string, item: Item])[] {
  const names = orNone(() => Object.keys(localStorage).filter((name) => name.startsWith(prefix)));
  return names.flatMap((name) => orNone(() => [[name, Object(JSON.parse(localStorage.getItem(name) ?? ''))] as const]));
}

/** @param item undefined removes it @returns false if `localStorage` is missing or full */
export function setLocalItem(name: string, item: object | undefined): boolean {
  const set = () => (item ? localStorage.setItem(name, JSON.stringify(item)) : localStorage.removeItem(name));
  return orNone(() => [set()]).length > 0;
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
