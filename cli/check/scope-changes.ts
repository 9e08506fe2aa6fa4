/** Tells what a change of the scopes does to running spokes, and to the writes that wait there. */
import { type DescribedShare, describedScopes } from '../../access/described-scopes.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { messageOf, RefusedError, type Server, UnusableServerError } from '../client/server.ts';
import type { Change } from './definition-changes.ts';

const query = '{ replica { hub { name } sharedCollections { kind collection mayWrite conditions claims } } }';

/** Compares with the definitions that a server runs. */
export async function deployedScopeChanges(
  server: Server,
  definitions: Definitions,
  warn: (warning: string) => void,
): Promise<readonly Change[]> {
  try {
    const { replica } = await server.ask(query, {});
    const { hub, sharedCollections } = isRecord(replica) ? replica : {};
    const changes = scopeChanges(
      Array.isArray(sharedCollections) ? sharedCollections : [],
      describedScopes(definitions),
    );
    if (hub && changes.length > 0)
      warn("this server is a spoke, and only its hub's scopes count: check and deploy the hub first");
    return changes;
  } catch (error) {
    if (!(error instanceof RefusedError || error instanceof UnusableServerError)) throw error;
    const remedy = 'set ADMIN_SECRET, or upgrade the server with its present definitions first';
    if (definitions.spokes) warn(`the scopes of spokes were not compared (${messageOf(error)}): ${remedy}`);
    return [];
  }
}

type Scope = readonly DescribedShare[];
type Difference = Pick<Change, 'effect' | 'what' | 'steps'>;

export function scopeChanges(before: Scope, after: Scope): readonly Change[] {
  return [...new Set([...before, ...after].map(({ kind }) => kind))].flatMap((kind): readonly Change[] => {
    const ofKind = (all: Scope) => all.filter((share) => share.kind === kind);
    const [was, is, plural] = [ofKind(before), ofKind(after), `spokes.${kind}`];
    if (was.length === 0) return [{ plural, effect: 'wider', what: 'is new' }];
    if (is.length === 0) return [{ plural, ...removedKind }];
    const ofCollections = [...new Set([...was, ...is].map(({ collection }) => collection))].flatMap((field) => {
      const named = (scope: Scope) => scope.find(({ collection }) => collection === field);
      return differences(named(was), named(is)).map((difference) => ({ plural, field, ...difference }));
    });
    return [...newClaims(was, is).map((difference) => ({ plural, ...difference })), ...ofCollections];
  });
}

const removedKind: Difference = {
  effect: 'breaking',
  what: 'is not defined any more',
  steps: ['The hub refuses the links of these spokes. Their writes wait there until they get a token of another kind.'],
};

const newlyShared: Difference = {
  effect: 'wider',
  what: 'is newly shared',
  steps: [
    'Deploy the hub first. At a spoke that has documents of its own in it, this collection waits for a start with --adopt; the others go on.',
  ],
};

const waitingWrites =
  'Let the backlogs drain first. The hub refuses a waiting write that has lost its right; it is kept, and `tideline refused apply` applies it.';

function differences(was: DescribedShare | undefined, is: DescribedShare | undefined): readonly Difference[] {
  if (was === undefined) return [newlyShared];
  const breaking = (what: string, outcome: string): Difference => ({
    ...{ effect: 'breaking', what },
    steps: was.mayWrite ? [outcome, waitingWrites] : [outcome],
  });
  if (is === undefined)
    return [
      breaking('is not shared any more', 'Spokes drop its documents, and their further writes to it stay local.'),
    ];
  const found: Difference[] = [];
  if (was.mayWrite && !is.mayWrite)
    found.push(breaking('becomes read-only', 'Spokes refuse each further transaction that writes to it.'));
  if (!was.mayWrite && is.mayWrite) found.push({ effect: 'additive', what: 'becomes writable' });
  const what = `has ${documentsOf(is)}, and had ${documentsOf(was)}`;
  if (hasFurther(is, was))
    found.push(breaking(what, 'Spokes drop the documents outside the new filter, and refuse further writes to them.'));
  if (hasFurther(was, is)) found.push({ effect: 'wider', what });
  return found;
}

/** A further condition may take documents away, and a dropped condition may add some. */
const hasFurther = (one: DescribedShare, other: DescribedShare): boolean =>
  one.conditions.some((condition) => !other.conditions.includes(condition));

const documentsOf = ({ conditions }: DescribedShare): string =>
  conditions.length === 0 ? 'all documents' : `the documents with ${conditions.map((one) => `(${one})`).join(' and ')}`;

/** S1. The hub refuses a token that lacks a claim of its filters. */
function newClaims(was: Scope, is: Scope): readonly Difference[] {
  const claimsOf = (scope: Scope) => new Set(scope.flatMap(({ claims }) => claims));
  const known = claimsOf(was);
  const steps = [
    '1. Give each spoke a token with it: the hub refuses the link of any other, whose writes then wait.',
    '2. Deploy the hub.',
  ];
  return [...claimsOf(is)].flatMap((claim) =>
    known.has(claim) ? [] : { effect: 'twoSteps', what: `needs the claim ${claim}`, steps },
  );
}
