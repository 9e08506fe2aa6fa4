/** Draws the queries of the app's screens. A field that may need the server has the alias `remote`. */
import type { Random } from '../../simulation/random.ts';
import { ids, ranks, someChat, words } from './app.ts';

/** The run replaces this word by a cursor of the order `rank: DESC`. */
export const cursorMark = 'CURSOR';

function messageFields(random: Random): string {
  const further = [
    'note likes',
    '_pending',
    'isMine',
    'author { name phone }',
    'chat { name }',
    'mentions { name }',
    'quote { _id text author { name } }',
    'remote: html',
  ];
  return ['_id text rank', ...further.filter(() => random.chance(0.2))].join(' ');
}

function messageFilter(random: Random): string {
  const chat = () => `"${someChat(random)}"`;
  return random.pick([
    `chatId: { eq: ${chat()} }`,
    `chatId: { in: [${chat()}, ${chat()}] }`,
    `chatId: { eq: ${chat()} }, rank: { lt: ${random.below(ranks)} }`,
    `_id: { in: ["${random.pick(ids.messages)}", "${random.pick(ids.messages)}"] }`,
    `or: [{ authorId: { eq: "p1" } }, { chatId: { eq: ${chat()} } }]`,
    `text: { contains: "${random.pick(words)}" }`,
    'mentions: { contains: "p0" }',
    'note: { exists: true }',
    'likes: { eq: 0 }',
    'chat: { is: { rank: { gt: 1 } } }',
    'not: { chat: { is: { rank: { gt: 2 } } } }',
    'chat: { is: { members: { some: { level: { eq: 1 } } } } }',
  ]);
}

/** The arguments and the selection of a list of messages. */
function page(random: Random, filterChance: number): string {
  const size = 1 + random.below(5);
  const cut = random.pick([
    'orderBy: { rank: ASC }',
    `orderBy: { rank: DESC }, first: ${size}`,
    `orderBy: { rank: DESC }, first: ${3 * size}`,
    `orderBy: { rank: ASC }, last: ${size}`,
    `orderBy: [{ likes: DESC }, { rank: ASC }], first: ${size}`,
    `orderBy: { rank: DESC }, first: ${size}, after: ${cursorMark}`,
    `orderBy: { rank: DESC }, last: ${size}, before: ${cursorMark}`,
    `orderBy: { rank: DESC }, first: ${size}, offset: 2`,
    `first: ${size}`,
    `last: ${size}`,
  ]);
  const where = random.chance(filterChance) ? `where: { ${messageFilter(random)} }, ` : '';
  const pageInfo = cut.includes('last') ? 'hasPreviousPage startCursor' : 'hasNextPage endCursor';
  const beside = random.pick(['', '', `pageInfo { ${pageInfo} }`, `pageInfo { ${pageInfo} }`, 'remote: totalCount']);
  return `(${where}${cut}) { nodes { ${messageFields(random)} } ${beside} }`;
}

/** One screen for each chat, so that the device has small scopes to merge. */
export function drawTour(random: Random): readonly string[] {
  const list = page(random, 0.15);
  return ids.chats.map((id) => `{ chat(id: "${id}") { name messages${list} } }`);
}

export function drawScreen(random: Random): string {
  const fields = messageFields(random);
  const list = page(random, 0.15);
  const quantifier = random.pick(['some', 'none']);
  const root = random.pick([
    `messages${page(random, 0.5)}`,
    `messages${page(random, 1)}`,
    `message(id: "${random.pick(ids.messages)}") { ${fields} }`,
    `chat(id: "${someChat(random)}") { name messages${list} }`,
    `chats(orderBy: { rank: DESC }, first: ${2 + random.below(7)}) { nodes { _id name messages${list} } }`,
    `chats(where: { messages: { ${quantifier}: { rank: { gt: 26 } } } }) { nodes { name members { nodes { user } } } }`,
    `people(first: 3) { nodes { name ${random.pick(['messages', 'mentionedIn'])}${list} } }`,
    `me { name phone } inbox { name latest { ${fields} } }`,
    `person(id: "${random.pick(ids.people)}") { name remote: card }`,
    `me { name } remote: messages(search: "${random.pick(words)}", first: 3) { nodes { ${fields} } }`,
    `me { name } remote: messagesAggregate(where: { ${messageFilter(random)} }) { groups { count } }`,
  ]);
  return `{ ${root} }`;
}
