/** The scalars that custom resolvers know by name, each with what a resolver gets and what it returns. */
import type { Json } from '../replica/values/json.ts';

export interface BuiltInScalars {
  ID: { Input: string; Output: string };
  JSON: { Input: NonNullable<unknown>; Output: Json };
  Date: { Input: string; Output: string };
  DateTime: { Input: string; Output: number | string };
  Decimal: { Input: string; Output: string };
  CausalToken: { Input: string; Output: string };
}

/** A definitions file adds its own scalars here: `URL: { Input: URL; Output: URL }`. */
export interface CustomScalars extends Pick<BuiltInScalars, 'ID'> {}
