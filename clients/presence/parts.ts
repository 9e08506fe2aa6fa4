/**
 * The server has one value for each room and WebSocket, but a page may show viewers and a text's cursors,
 * too. So a value has named parts. The part without a name travels as it is while it is alone, for other clients.
 */

const wrapper = 'tidelineParts';

const isWrapped = (value: unknown): value is { readonly [wrapper]: unknown } =>
  typeof value === 'object' && value !== null && wrapper in value;

/** @returns null if there is no part, which leaves the room */
export function valueOfParts(parts: ReadonlyMap<string, unknown>): unknown {
  if (parts.size === 0) return null;
  const alone = parts.size === 1 ? parts.get('') : undefined;
  return alone === undefined || isWrapped(alone) ? { [wrapper]: [...parts] } : alone;
}

/** @param value of any member, so of any shape @returns undefined if it has no such part */
export function partOf(value: unknown, name: string): unknown {
  if (!isWrapped(value)) return name === '' ? value : undefined;
  const parts: readonly unknown[] = Array.isArray(value[wrapper]) ? value[wrapper] : [];
  const part = parts.find((entry) => Array.isArray(entry) && entry[0] === name);
  return (Array.isArray(part) ? part[1] : undefined) ?? undefined;
}
