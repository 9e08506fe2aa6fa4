/** V7. Each user has a part of the app's storage, which no other user reads or sends. */
import { newKey } from '../../connection/random.ts';
import { isSomebody, type User } from '../../connection/users.ts';
import { deleteFiles } from '../../files/file-entries.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';

const devicePrefix = 'device ';
export const lastUserKey = 'last user';
export const absenceKey = 'absent user';

/** A later format gets another number, and moves these entries. */
const prefixOf = (user: User) => `1 ${JSON.stringify(user)} `;

const ownerEntries = (user: User, device: string): Entries =>
  new Map([
    [devicePrefix + user, device],
    [lastUserKey, user],
  ]);

/** @param more gives the entries outside the part that belong to a change */
export function partOf(storage: DeviceStorage, user: User, more = (_: Entries): Entries => new Map()): DeviceStorage {
  const prefix = prefixOf(user);
  const inner = (found: Entries) => new Map(Array.from(found, ([key, value]) => [key.slice(prefix.length), value]));
  return {
    read: async (start) => inner(await storage.read(prefix + start)),
    update: (keys, change, options) =>
      storage.update(
        keys.map((key) => prefix + key),
        (found) => {
          const changed = change(inner(found));
          return new Map([...Array.from(changed, ([key, value]) => [prefix + key, value] as const), ...more(changed)]);
        },
        options,
      ),
    onEnd: (listener) => storage.onEnd(listener),
  };
}

/** @param device is stored with the first change, as `deviceNameOf` may have failed, and again after a loss */
export function storageOf(storage: DeviceStorage, user: User, device: string, ended: AbortSignal): DeviceStorage {
  let isNamed = false;
  storage.onEnd((end) => {
    if (end === 'lost') isNamed = false;
  });
  return {
    read: partOf(storage, user).read,
    async update(keys, change, options) {
      let isNaming = false;
      const named = (changed: Entries) => {
        isNaming = !isNamed && changed.size > 0;
        return isNaming ? ownerEntries(user, device) : new Map();
      };
      await partOf(storage, user, named).update(keys, change, options);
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
  await deleteFiles(partOf(storage, user));
  const listed = await deletions(deviceKey, lastUserKey, absenceKey);
  await storage.update([], () => listed);
  // Another tab may have stored more since the listing. If the device has a name again, the entries are a new store's.
  const late = await deletions();
  if (late.size > 0) await storage.update([deviceKey], (found) => (found.has(deviceKey) ? new Map() : late));
}
