/** What the app asks, and how the model reads the answers. */
import { z } from 'zod';
import { collectionOf, type Name, type Row, type Screen } from '../model/journal.ts';

import { users } from './steps.ts';

/** The model leaves out the documents with such ids. The end of a schedule compares them with the server's. */
export const fillerPrefix = 'filler-';

const postIds = users.flatMap((user) => [`w1-${user}`, `w2-${user}`]);
const conflicts = 'conflicts { path retained { value } }';
const content = `_id title body tags visits photo { id } ${conflicts}`;

export const receipts = 'receipts { nodes { _id } }';
export const replies = (args = 'first: 100'): string =>
  `replies(${args}) { nodes { parent: parentId ${content} } pageInfo { hasNextPage } }`;
export const topics = `topics { nodes { ${content} } }`;
export const notes = (args = 'first: 100'): string => `notes(${args}) { nodes { parent: parentId counts ${content} } }`;
/** The first page of a device with `autoSync`. It shows no dependents of charts and topics. */
export const home = `${receipts} ${topics}
  slips { nodes { _id number } }
  wards { nodes { _id title } }
  posts(where: { _id: { in: ${JSON.stringify(postIds)} } }) { nodes { _id parent: parentId role ${conflicts} } }
  charts { nodes { parent: parentId diagnosis fee ${content} } }`;
/** All that a device with declared scopes has. */
export const overview = `${home} ${notes()}`;

const text = z.string().nullish();
const storedFile = z.object({ $attachment: z.string() }).transform((file) => file.$attachment);
const storedSet = z.record(z.string(), z.unknown()).transform((set) => Object.keys(set).map((key) => key.slice(1)));
const variant = z.object({ value: z.union([storedFile, z.unknown().transform(String)]) });

/** A document of the typed API, or of a version. */
export const nodeType = z.object({
  _id: z.string(),
  parent: text,
  role: text,
  title: text,
  body: text,
  diagnosis: text,
  fee: text,
  photo: z.union([z.object({ id: z.string() }).transform(({ id }) => id), storedFile]).nullish(),
  tags: z.union([z.array(z.string()), storedSet]).nullish(),
  visits: z.number().nullish(),
  counts: z.record(z.string(), z.number()).nullish(),
  conflicts: z.array(z.object({ path: z.string(), retained: z.array(variant) })).optional(),
  number: z.number().default(0),
});
const pagesType = z.record(z.string(), z.object({ nodes: z.array(nodeType) }));

const parents: Readonly<Record<string, string>> = {
  posts: 'wards',
  charts: 'wards',
  notes: 'charts',
  replies: 'topics',
};

function incrementsIn(sum: number): readonly string[] {
  if (sum < 0) return [String(sum)];
  return [...sum.toString(2)].reverse().flatMap((digit, place) => (digit === '1' ? String(2 ** place) : []));
}

export type ContentsByFileId = ReadonlyMap<string, string>;

export function rowOf(collection: string, node: z.infer<typeof nodeType>, files: ContentsByFileId): Row {
  function valuesOf(field: Exclude<keyof Row, 'tags' | 'visits'>): readonly string[] {
    const retained = node.conflicts?.find(({ path }) => path === field)?.retained ?? [];
    return [node[field], ...retained.map(({ value }) => value)].flatMap((value) => value?.trim() ?? []);
  }
  return {
    parent: valuesOf('parent').map((id) => `${parents[collection]}/${id}`),
    role: valuesOf('role'),
    title: valuesOf('title'),
    body: valuesOf('body'),
    diagnosis: valuesOf('diagnosis'),
    fee: valuesOf('fee'),
    photo: valuesOf('photo').map((id) => files.get(id) ?? id),
    tags: node.tags ?? [],
    visits: incrementsIn(node.counts?.visits ?? node.visits ?? 0),
  };
}

export function contentOf(
  data: unknown,
  files: ContentsByFileId,
): Pick<Screen, 'receipts' | 'rows' | 'slips' | 'asksFor'> {
  const { receipts, slips, ...pages } = pagesType.parse(data);
  const rows = new Map<Name, Row>();
  for (const [collection, { nodes }] of Object.entries(pages))
    for (const node of nodes)
      if (!node._id.startsWith(fillerPrefix)) rows.set(`${collection}/${node._id}`, rowOf(collection, node, files));
  return {
    receipts: new Set(receipts?.nodes.map(({ _id }) => Number(_id))),
    rows,
    slips: slips?.nodes,
    asksFor: (document) => collectionOf(document) in pages,
  };
}
