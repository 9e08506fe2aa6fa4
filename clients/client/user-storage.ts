/** V7. Each user has a part of the app's storage, which no other user reads or sends. */
import { newKey } from '../connection/connection.ts';
import { isSomebody, type User } from '../connection/users.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';

const devicePrefix = 'device ';
const lastUserKey = 'last user';

/** A later format gets another number, and moves these entries. */
const prefixOf = (user: User) => `1 ${JSON.stringify(user)} `;

const ownerEntries = (user: User, device: string): Entries =>
  new Map([
    [devicePrefix + user, device],
    [lastUserKey, user],
  ]);

/** @param device is stored with the first change, as `deviceNameOf` may have failed, and again after a loss */
export function storageOf(storage: DeviceStorage, user: User, device: string, ended: AbortSignal): DeviceStorage {
  const prefix = prefixOf(user);
  let isNamed = false;
  storage.onEnd((end) => {
    if (end === 'lost') isNamed = false;
  });
  const inner = (found: Entries) => new Map(Array.from(found, ([key, value]) => [key.slice(prefix.length), value]));
  return {
    read: async (start) => inner(await storage.read(prefix + start)),
    async update(keys, change) {
      let isNaming = false;
      await storage.update(
        keys.map((key) => prefix + key),
        (found) => {
          const entries = new Map(Array.from(change(inner(found)), ([key, value]) => [prefix + key, value]));
          isNaming = !isNamed && entries.size > 0;
          return isNaming ? new Map([...entries, ...ownerEntries(user, device)]) : entries;
        },
      );
      isNamed ||= isNaming;
    },
    onEnd: (listener) => storage.onEnd((end) => ended.aborted || listener(end)),
  };
}

/** The name under which the tabs of a user's store find each other. */
export async function deviceNameOf(storage: DeviceStorage, user: User): Promise<string> {
  const [key, wanted] = [devicePrefix + user, newKey()];
  let name = wanted;
  try {
    const stored = (await storage.read(key)).get(key);
    name = String(stored ?? wanted);
    await storage.update([key], (found) => {
      name = String(found.get(key) ?? wanted);
      return ownerEntries(user, name);
    });
  } catch {
    // The next commit reports the failure.
  }
  return name;
}

/** Stands in for a user who cannot be told without a network: the only one here, unless they have signed out. */
export async function onlyUserOf(storage: DeviceStorage): Promise<User | undefined> {
  const found = await storage.read(devicePrefix).catch(() => new Map<string, unknown>());
  const last = (await storage.read(lastUserKey).catch(() => undefined))?.get(lastUserKey);
  const users = Array.from(found.keys(), (key) => key.slice(devicePrefix.length)).filter(isSomebody);
  return users.length === 1 && users[0] === last ? users[0] : undefined;
}

/** @throws {StorageError} */
export async function clearUser(storage: DeviceStorage, user: User): Promise<void> {
  const deviceKey = devicePrefix + user;
  const deletions = async (...more: readonly string[]): Promise<Entries> =>
    new Map([...more, ...(await storage.read(prefixOf(user))).keys()].map((key) => [key, undefined]));
  const listed = await deletions(deviceKey, lastUserKey);
  await storage.update([], () => listed);
  // Another tab may have stored more since the listing. If the device has a name again, the entries are a new store's.
  const late = await deletions();
  if (late.size > 0) await storage.update([deviceKey], (found) => (found.has(deviceKey) ? new Map() : late));
}
