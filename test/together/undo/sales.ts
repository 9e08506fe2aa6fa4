/** The examples of the guide's page on undo, and sales with their dependents. */
import { blocksOf } from '../../guide/pages.ts';
import { upsert } from '../earlier/site.ts';

export const guide = (language: string) =>
  blocksOf('docs/guide/undo.md')
    .filter((block) => block.language === language)
    .map(({ text }) => text.trim());
export const [finding = [], undoing = [], undoingSince = []] = guide('sh').map((line) => line.split(' ').slice(3));

export const sale = (id: string, fields = '') =>
  `upsertOrder(order: { _id: "${id}", store: "7", cents: 110, ${fields} }) { __typename } ${upsert('lines', `order: "${id}", item: "tea"`)}`;
export const tip = (id: string, by: number) => `updateOrder(id: "${id}", increment: { tip: ${by} }) { __typename }`;
export const billing = (id: string) =>
  `${upsert('invoices', `_id: "i", order: "${id}"`)} l: ${upsert('letters', '_id: "l", invoice: "i"')}`;
