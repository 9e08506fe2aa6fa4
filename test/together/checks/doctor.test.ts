/** `doctor` names the checks that rules or linked sites can defeat, and only those. */
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import {
  anyone,
  claim,
  collection,
  defineCollections,
  int,
  reference,
  role,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';
import { loadDefinitions } from '../../../definitions/load.ts';
import type { MutationTools } from '../../../definitions/tool-types.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { mutationFindingsInTexts } from '../../../server/inspection/mutation-findings.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { root } from '../../tidy/source-files.ts';
import { openWorld } from '../../world/present.ts';
import { openHotel, read, write } from './hotel.ts';

const fields = { ward: reference('wards'), hour: int(), clinician: string({ onCreate: claim('sub') }) };
const me = { eq: claim('sub') };
const own = signedIn({ clinician: me });

const collectionsWith = (options: object) => ({
  wards: collection('Ward', { head: string() }, { access: { read: signedIn } }),
  visits: collection('Visit', fields, { access: { read: own, create: signedIn }, ...options }),
});

type Tools = MutationTools<ReturnType<typeof collectionsWith>>;
type Book = (parent: unknown, args: never, tools: Tools) => unknown;

interface App {
  /** Those of the collection `visits`. */
  readonly options?: object;
  readonly book?: Book;
  readonly atServer?: unknown;
  readonly directive?: string;
  readonly spokes?: object;
}

const atNine = { hour: { eq: 9 } };
const countAtNine = (count: Tools['count'], where = {}) => count('visits', { where: { ...atNine, ...where } });

const byFind: Book = (_, __, { find, upsert }) =>
  find('visits', { where: atNine }).length > 0 ? null : upsert('visits', { hour: 9 })._id;
/** Its text does not show the query. */
const byHelper: Book = (_, __, { count, upsert }) => (countAtNine(count) > 0 ? null : upsert('visits', {})._id);
const inWard: Book = (_, __, { count, upsert }) =>
  count('visits', { where: { wardId: { eq: 'east' } } }) > 0 ? null : upsert('visits', { ward: 'east' })._id;

/** @returns what `doctor` says about checks before Ann has booked, and after it */
async function findingsOf({ options = {}, book = byFind, atServer, directive = '', spokes }: App) {
  const resolvers = atServer
    ? { serverResolvers: { Mutation: { book: atServer } } }
    : { resolvers: { Mutation: { book } } };
  const site = { typeDefs: `extend type Mutation { book: ID ${directive} }`, ...resolvers, ...(spokes && { spokes }) };
  const collections = defineCollections(collectionsWith(options), Object(site));
  const server = (await openHotel({ collections, replicas: 1 })).at(0);
  const findings = async (): Promise<readonly string[]> => {
    const { replica } = await read(server, 'replica { inspection { findings { text } } }');
    const texts: readonly string[] = replica.inspection.findings.map(({ text }: { text: string }) => text);
    return texts.filter((text) => text.startsWith('The checks of'));
  };
  await write(server, 'upsertWard(ward: { _id: "east", head: "ann" }) { __typename }');
  const before = await findings();
  const { errors } = await server.ask('mutation { book }', {}, bearer(await tokenOf({ sub: 'ann' })));
  expect(errors.filter(({ extensions }) => extensions.code !== 'FORBIDDEN')).toEqual([]);
  return { before, after: await findings() };
}

const nothing = { before: [], after: [] };

interface ServerContext {
  asAdmin(): ServerContext;
  reader(): { count(collection: string): Promise<number> };
  transaction(run: (tools: Tools) => unknown): unknown;
}
const atServer = (run: (context: ServerContext) => unknown) => (_: unknown, __: unknown, context: ServerContext) =>
  run(context);

describe('read rules', () => {
  beforeEach(openWorld);

  const hidden =
    'The checks of book miss the visits that the read rules hide from the caller: check in a beforeCommit, which sees all visits, or read them with asAdmin';
  const byWard = { access: { read: signedIn({ ward: { is: { head: me } } }), create: signedIn } };

  it.each<[string, App]>([
    ['find', {}],
    [
      'aggregate',
      { book: (_, __, { aggregate, upsert }) => aggregate('visits').groups[0] ?? upsert('visits', {})._id },
    ],
    [
      'a write that names the caller',
      {
        book: (_, __, { count, upsert, principal }) =>
          count('visits') || upsert('visits', { ward: principal.subject })._id,
      },
    ],
    ['a rule that follows a reference', { options: byWard }],
    ['no read rule', { options: { access: { create: signedIn } } }],
    ['a writer among the limited readers', { options: { access: { read: [role('desk'), own], create: signedIn } } }],
    ['a beforeCommit without a query', { options: { beforeCommit: () => undefined } }],
  ])('doctor names the mutation, the collection and the remedy before any request: %s', async (_, app) => {
    expect(await findingsOf(app)).toEqual({ before: [hidden], after: [hidden] });
  });

  it.each<[string, App]>([
    ['a helper', { book: byHelper }],
    [
      "a filter for a colleague's documents",
      {
        book: (_, __, { count, upsert }) =>
          count('visits', { where: { clinician: { eq: 'bob' } } }) || upsert('visits', {})._id,
      },
    ],
    ['reader()', { atServer: atServer(({ reader }) => reader().count('visits')) }],
  ])('doctor learns from a run what the text does not show: %s', async (_, app) => {
    expect(await findingsOf(app)).toEqual({ before: [], after: [hidden] });
  });

  const ownedBy = ({ subject }: Tools['principal']) => ({ clinician: { eq: subject } });
  const desk = through(['book'], role('desk'));

  it.each<[string, App]>([
    ['all users read all', { options: { access: { read: signedIn, create: signedIn } } }],
    ['all writers read all', { options: { access: { read: [role('desk'), own], create: desk } } }],
    [
      'all writers read all, by a run',
      { book: byHelper, options: { access: { read: [role('desk'), own], create: desk } } },
    ],
    [
      'the filter implies the rule',
      {
        book: (_, __, { count, upsert, principal }) =>
          count('visits', { where: { clinician: { eq: principal.subject }, hour: { gt: 8 } } }) ||
          upsert('visits', {})._id,
      },
    ],
    [
      "a helper's filter implies the rule",
      {
        book: (_, __, { count, upsert, principal }) =>
          count('visits', { where: ownedBy(principal) }) || upsert('visits', {})._id,
      },
    ],
    ['the filter fixes the reference that the rule follows', { book: inWard, options: byWard }],
    ['it only gets a document', { book: (_, __, { get, upsert }) => (get('visits', 'v') ?? upsert('visits', {}))._id }],
    ['beforeCommit queries too', { options: { beforeCommit: ({ count }: Tools) => void count('visits') } }],
    ["beforeCommit's helper queries too", { options: { beforeCommit: ({ count }: Tools) => void countAtNine(count) } }],
    ['it merges', { directive: '@merges' }],
    ['it merges, by a run', { book: byHelper, directive: '@merges' }],
    [
      'it reads as the admin',
      {
        atServer: (_: unknown, __: unknown, { asAdmin }: ServerContext) =>
          asAdmin().transaction(({ count, upsert }) => count('visits') || upsert('visits', {})._id),
      },
    ],
  ])('doctor says nothing if %s', async (_, app) => {
    expect(await findingsOf(app)).toEqual(nothing);
  });
});

describe('linked sites', () => {
  beforeEach(openWorld);

  const access = { read: anyone, create: anyone };
  const beforeCommit = ({ count }: Tools) => void count('visits');
  const blind: Book = (_, __, { upsert }) => upsert('visits', {})._id;
  const all = { visits: { write: true } };
  const where = (filter: object) => ({ visits: { where: filter, write: true } });
  const ofWard = where({ wardId: { eq: claim('ward') } });
  const shared = (checkers: string, kinds = 'clinic') =>
    `The checks of ${checkers} hold within each site only, and the hub and its spokes (${kinds}) write the same visits: give each spoke its own, with a where that compares a field with a claim, or take write: true away`;

  it.each<[App, string]>([
    [{}, shared('book')],
    [{ book: (_, __, { get, upsert }) => (get('visits', 'v') ?? upsert('visits', {}))._id }, shared('book')],
    [{ options: { access, beforeCommit } }, shared('book, the beforeCommit of visits')],
    [{ options: { access, beforeCommit }, book: blind }, shared('the beforeCommit of visits')],
    [{ spokes: { clinic: where({ hour: { eq: 9 } }) } }, shared('book')],
    [{ spokes: { clinic: where({ or: [{ wardId: { eq: claim('ward') } }, atNine] }) } }, shared('book')],
    [{ spokes: { clinic: ofWard, van: where({ clinician: me }) } }, shared('book', 'clinic, van')],
  ])('doctor names the checks of a collection that several sites write (%#)', async (app, text) => {
    const found = await findingsOf({ options: { access }, spokes: { clinic: all }, ...app });
    expect(found).toEqual({ before: [text], after: [text] });
  });

  it('doctor learns from a run what the text does not show', async () => {
    const found = await findingsOf({ options: { access }, spokes: { clinic: all }, book: byHelper });
    expect(found).toEqual({ before: [], after: [shared('book')] });
  });

  it.each<[string, App]>([
    ['spokes only read', { spokes: { clinic: { visits: { read: true }, wards: { write: true } } } }],
    ['each spoke has its own documents', { spokes: { clinic: ofWard, van: ofWard } }],
    ['the mutation reads nothing', { book: blind }],
    ['the checks merge', { directive: '@merges', options: { access, beforeCommit, merges: true } }],
  ])('doctor says nothing if %s', async (_, app) => {
    expect(await findingsOf({ options: { access }, spokes: { clinic: all }, ...app })).toEqual(nothing);
  });
});

it.each(['create-tideline/template', 'examples/inspections', 'examples/shops', 'examples/todo', 'examples/tracker'])(
  'doctor finds nothing in the mutations of %s',
  async (folder) => {
    const definitions = await loadDefinitions(join(root, folder, 'collections.ts'));
    expect(mutationFindingsInTexts(await loadSchema(definitions), definitions)).toEqual([]);
  },
);
