/** What the clinic has when a schedule begins. The documents are few, so that writes collide. */
import type { Field, Name } from '../model/journal.ts';
import { uniqueValue, type Values } from './steps.ts';

const filled = (id: string, ...fields: Field[]): Values =>
  Object.fromEntries(fields.map((field) => [field, uniqueValue(field, id)]));

export const firstDocuments: Readonly<Record<Name, Values>> = {
  'wards/w1': filled('w1', 'title'),
  'wards/w2': filled('w2', 'title'),
  'posts/w1-ann': { parent: 'wards/w1', role: 'DOCTOR' },
  'posts/w1-bob': { parent: 'wards/w1', role: 'NURSE' },
  'posts/w1-cy': { parent: 'wards/w1', role: 'DOCTOR' },
  'posts/w1-dee': { parent: 'wards/w1', role: 'DOCTOR' },
  'posts/w2-ann': { parent: 'wards/w2', role: 'NURSE' },
  'posts/w2-bob': { parent: 'wards/w2', role: 'DOCTOR' },
  'posts/w2-dee': { parent: 'wards/w2', role: 'DOCTOR' },
  'posts/w2-eve': { parent: 'wards/w2', role: 'DOCTOR' },
  'charts/ca': { parent: 'wards/w1', ...filled('ca', 'title', 'body', 'tags', 'diagnosis', 'fee') },
  'charts/cb': { parent: 'wards/w2', ...filled('cb', 'title', 'diagnosis', 'fee') },
  'notes/na': { parent: 'charts/ca', ...filled('na', 'title', 'body') },
  'notes/nb': { parent: 'charts/cb', ...filled('nb', 'title') },
  'topics/ta': filled('ta', 'title', 'body', 'tags'),
  'topics/tb': filled('tb', 'title'),
  'replies/ra': { parent: 'topics/ta', ...filled('ra', 'title') },
  'replies/rb': { parent: 'topics/ta', ...filled('rb', 'title') },
  'replies/rc': { parent: 'topics/ta', ...filled('rc', 'title') },
};

/** Members who do nothing, and whom no query lists. */
export const bystanders = Array.from({ length: 20 }, (_, index) => ({
  _id: `bystander${index}`,
  parent: `w${1 + (index % 2)}`,
  user: `bystander${index}`,
  role: 'DOCTOR',
}));
