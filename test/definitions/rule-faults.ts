/** The faults of rules for a sample collection. */
import { expect } from 'vitest';
import { DefinitionError } from '../../common/errors.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  attachment,
  boolean,
  collection,
  counter,
  float,
  int,
  json,
  list,
  map,
  mapOf,
  string,
} from '../../definitions/language.ts';
import type { Access } from '../../definitions/rule-language.ts';

export const fields = {
  title: string(),
  owner: string({ index: true }),
  rating: int(),
  isDone: boolean(),
  likes: counter(),
  members: mapOf(boolean()),
  tags: list(string()),
  address: map({ city: string(), place: map({ latitude: float() }) }),
  extra: json(),
  photo: attachment(),
};

/** The faults of the rules, without the name of the collection. */
export function faultsOf(source: unknown): readonly string[] {
  try {
    checkDefinitions(source);
  } catch (error) {
    if (error instanceof DefinitionError) return error.message.split('\n');
    throw error;
  }
  return [];
}

/** The fault of one rule, after the name of its collection. */
export function faultOf(access: Access<typeof fields>): string {
  const [fault = '', ...others] = faultsOf({ notes: collection('Note', fields, { access }) });
  expect(others).toEqual([]);
  return fault.replace('collection "notes": ', '');
}
