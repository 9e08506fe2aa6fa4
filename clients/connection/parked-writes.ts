/** Writes in `localStorage`, the only storage that takes them at once while a page is left. See write-rescue.ts. */

export interface Keyed {
  /** Unique among the writes of all pages, and without spaces. */
  readonly key: string;
}

export interface Parked {
  /** Must survive JSON. */
  readonly write: Keyed;
  /** A later write has a higher one. */
  readonly order: number;
}

/** Each write has an item of its own, as tabs cannot lock one. */
const itemOf = (database: string, key: string) => `tideline parked ${key} ${database}`;
const databaseOf = (item: string) => /^tideline parked \S+ (.*)$/s.exec(item)?.[1];

/** @returns false if `localStorage` is missing or full */
export function park(database: string, parked: Parked): boolean {
  try {
    localStorage.setItem(itemOf(database, parked.write.key), JSON.stringify(parked));
    return true;
  } catch {
    return false;
  }
}

export function unpark(database: string, key: string): void {
  localStorage.removeItem(itemOf(database, key));
}

/** The oldest comes first. */
export function parkedWrites(database: string): readonly Keyed[] {
  const found = itemsOf((name) => name === database).flatMap((item): readonly Parked[] => {
    try {
      const parked: Parked = JSON.parse(localStorage.getItem(item) ?? '');
      return item === itemOf(database, parked.write.key) ? [parked] : [];
    } catch {
      return [];
    }
  });
  return found.sort((one, other) => one.order - other.order).map(({ write }) => write);
}

export function forgetParked(isMeant: (database: string) => boolean): void {
  for (const item of itemsOf(isMeant)) localStorage.removeItem(item);
}

function itemsOf(isMeant: (database: string) => boolean): readonly string[] {
  try {
    return Object.keys(localStorage).filter((item) => {
      const database = databaseOf(item);
      return database !== undefined && isMeant(database);
    });
  } catch {
    return [];
  }
}
