/** The hotel as servers and devices run it. */
import {
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  id,
  int,
  reference,
  sequence,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import type { ServerResolvers } from '../../../definitions/server-resolvers.ts';
import { type Input, isOverbooked, parameters, refusalCode, shared, signed, slow, type Tools } from './mutations.ts';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
const paymentMilliseconds = 30;

const stayFields = { room: reference('rooms'), from: int(), to: int({ index: true }), guest: string(), price: int() };

/** The first stays are older than the field `kind`, so they only imply its default. */
export const formerCollections = {
  rooms: collection(
    'Room',
    {
      wing: int(),
      holder: string(),
      note: string(),
      isCleaned: boolean(),
      beds: counter(),
      towels: counter({ min: 0 }),
    },
    { access },
  ),
  stays: collection('Stay', stayFields, { access }),
  keys: collection('Key', { holder: string() }, { access }),
  memos: collection(
    'Memo',
    { owner: string({ onCreate: claim('sub') }) },
    { access: { ...access, read: signedIn({ owner: { eq: claim('sub') } }) } },
  ),
  tickets: collection('Ticket', { room: id(), code: string({ unique: true }), number: sequence() }, { access }),
  visits: collection(
    'Visit',
    { day: int() },
    {
      access,
      beforeCommit: ({ after, count }) =>
        after && isOverbooked(count, Object(after)) ? { code: refusalCode, message: 'The day is taken' } : undefined,
    },
  ),
  receipts: collection('Receipt', { result: string(), times: counter() }, { access }),
};

const collections = {
  ...formerCollections,
  stays: collection('Stay', { ...stayFields, kind: string({ required: true, default: 'plain' }) }, { access }),
};

const sharedResolvers = Object.entries(shared).map(([name, run]) => [
  name,
  (_: unknown, input: Input, tools: Tools) => signed(tools, input, run(tools, input)),
]);

export const resolvers = { Mutation: Object.fromEntries(sharedResolvers) };

const fields = [...Object.keys(shared), ...Object.keys(slow)].map(
  (name) => `${name}(${parameters.replaceAll('$', '')}): String`,
);

type ServerResolver = NonNullable<ServerResolvers<typeof collections>['Mutation']>[string];

/** @param pay is called with the id of a call whenever its server resolver runs */
export function hotel(pay: (id: string) => void) {
  const serverResolvers = Object.entries(slow).map(([name, { tool, before, use, after }]) => {
    const resolve: ServerResolver = async (_, input: Input, { reader, transaction }) => {
      const begin = (tools: object) => before(Object(tools), input);
      const found = tool === 'reader' ? await begin(reader()) : transaction(begin);
      pay(input.id);
      await new Promise((resolve) => setTimeout(resolve, paymentMilliseconds));
      const used = use(found);
      return transaction((tools) => signed(Object(tools), input, [used, after(Object(tools), input) ?? null]));
    };
    return [name, resolve];
  });
  return defineCollections(collections, {
    typeDefs: `extend type Mutation { ${fields.join('\n')} }`,
    resolvers,
    serverResolvers: { Mutation: Object.fromEntries(serverResolvers) },
  });
}
