/** A stored value as text. What JSON would change becomes `{ "$": [kind, content] }`. Devices keep this format. */

export const textOfValue = (value: unknown): string =>
  // Older engines leave half of a surrogate pair as it is, and drivers would replace it.
  JSON.stringify(jsonOf(value)).replace(/[\ud800-\udfff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16)}`);

export const valueOfText = (text: string): unknown => restored(JSON.parse(text));

const tagged = (kind: string, content: unknown = null) => ({ $: [kind, content] });

function jsonOf(value: unknown): unknown {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
  if (value === undefined) return tagged('undefined');
  if (Object.is(value, -0)) return tagged('number', '-0');
  if (typeof value === 'number') return Number.isFinite(value) ? value : tagged('number', String(value));
  if (typeof value === 'bigint') return tagged('bigint', String(value));
  if (typeof value !== 'object') throw new TypeError(`a ${typeof value} cannot be stored`);
  if (Array.isArray(value)) return Array.from(value, jsonOf);
  if (value instanceof Uint8Array) return tagged('bytes', Array.from(value));
  if (value instanceof Date) return tagged('date', jsonOf(value.getTime()));
  if (value instanceof Map) return tagged('map', Array.from(value, jsonOf));
  if (value instanceof Set) return tagged('set', Array.from(value, jsonOf));
  const kind = Object.prototype.toString.call(value);
  if (kind !== '[object Object]') throw new TypeError(`${kind} cannot be stored`);
  const members = Object.entries(value).map(([key, member]) => [key, jsonOf(member)]);
  return '$' in value ? tagged('object', members) : Object.fromEntries(members);
}

function restored(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json;
  if (Array.isArray(json)) return json.map(restored);
  if (!('$' in json)) return Object.fromEntries(Object.entries(json).map(([key, member]) => [key, restored(member)]));
  const [kind, content] = Object(restored(json.$));
  if (kind === 'undefined') return undefined;
  if (kind === 'number') return Number(content);
  if (kind === 'bigint') return BigInt(content);
  if (kind === 'bytes') return Uint8Array.from(content);
  if (kind === 'date') return new Date(content);
  if (kind === 'map') return new Map(content);
  if (kind === 'set') return new Set(content);
  if (kind === 'object') return Object.fromEntries(content);
  throw new TypeError(`a newer release has stored a value of the kind ${kind}`);
}
