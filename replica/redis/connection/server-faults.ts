/** Finds faults of a Redis server, from its INFO, that would lose the log or break the scripts. */

/** @returns one line for each fault, with the remedy */
export function serverFaults(info: string): readonly string[] {
  const fields = fieldsOf(info);
  const faults: string[] = [];
  const version = fields.get('redis_version') ?? '';
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 6 || (major === 6 && minor < 2)) {
    faults.push(`Redis ${version} is too old: use 6.2 or newer, or Valkey`);
  }
  if (mayEvict(fields)) {
    const policy = fields.get('maxmemory_policy');
    faults.push(
      `Redis may evict the log when it runs out of memory: set maxmemory-policy to noeviction, not ${policy}`,
    );
  }
  return faults;
}

export const mayEvict = (info: ReadonlyMap<string, string>): boolean =>
  (info.get('maxmemory_policy') ?? 'noeviction') !== 'noeviction' && info.get('maxmemory') !== '0';

export const fieldsOf = (info: string): ReadonlyMap<string, string> =>
  new Map([...info.matchAll(/^(\w+):(.*?)\r?$/gm)].map(([, name = '', value = '']) => [name, value]));

/** @param reply of CONFIG GET: names and values by turns, or an object, by the version of the protocol */
export function settingsOf(reply: unknown): ReadonlyMap<string, string> {
  const texts = Array.isArray(reply)
    ? reply.map(String)
    : Object.entries(reply ?? {})
        .flat()
        .map(String);
  return new Map(texts.flatMap((name, index) => (index % 2 === 0 ? [[name, texts[index + 1] ?? ''] as const] : [])));
}
