/** Orders the kept queries by their importance. Those at the end are the first to leave the device. Pure. */
import { Kind, print, visit } from 'graphql';
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { memoized } from '../../../common/memoized.ts';
import { entryOf } from '../../device/keyed.ts';
import type { FamilyName } from '../../device/needs/needs.ts';
import { Needs } from '../../device/needs/planned-needs.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { Budget } from './options.ts';

/**
 * How firmly the device keeps a query, from the highest rank to the lowest.
 * - `recent`: preloaded a short while ago, or preloaded and in use. Another preload cannot push it out.
 * - `pending`: its first preload is under way.
 * - `preloaded`: a newer preload may push it out, with notice. So an app can preload a moving range for years.
 * - `visited`: any other.
 */
export type Standing = 'recent' | 'pending' | 'preloaded' | 'visited';

export interface Candidate {
  readonly key: string;
  readonly document: ClientRequest['document'];
  readonly standing: Standing;
  readonly usedAt: number;
  readonly isInUse: boolean;
  readonly needs: Needs;
  /** What is stored for this query alone. */
  readonly bytes: number;
}

const noValue = () => ({ kind: Kind.NULL });

/** A query without its strings, numbers and aliases, because an app may put its values into the text. */
const templateOf = memoized((document: Candidate['document']) =>
  print(
    visit(document, {
      StringValue: noValue,
      IntValue: noValue,
      FloatValue: noValue,
      Field: { leave: (field) => ({ ...field, alias: undefined }) },
    }),
  ),
);

/** The variants of one query keep their rank up to this share of a small budget. */
const variantShare = 0.1;

const filtersText = (family: FamilyName): boolean => /"(contains|startsWith)":"/.test(family);

/**
 * The visits of one template, taken from the latest to the oldest. A visit that reads a further member of known
 * families, such as another chat, is a screen. Any other is a variant, such as the filter for one keystroke. Only a few
 * variants keep their rank, or typing in a search box would push out all screens.
 */
class Visits {
  readonly #needs = new Needs();
  #variants = 0;
  #textFilters = 0;

  /** @returns where the visit ranks, or undefined if it is not worth keeping */
  place({ needs }: Candidate, mostVariants: number): 'front' | 'back' | undefined {
    const newFamilies = [...needs.families.keys()].filter((family) => !this.#needs.families.has(family));
    const isScreen = newFamilies.length === 0 && !this.#needs.hasAll(needs);
    this.#needs.addAll(needs);
    if (isScreen) return 'front';
    if (this.#variants > 0 && newFamilies.some(filtersText)) {
      this.#textFilters += 1;
      return this.#textFilters <= autoSyncLimits.variants ? 'back' : undefined;
    }
    this.#variants += 1;
    return this.#variants <= mostVariants ? 'front' : 'back';
  }
}

/** Preloads come before visits. Within each kind, the queries in use come first, and then the most recently used. */
export function ranked(candidates: readonly Candidate[], { queries }: Budget): readonly Candidate[] {
  const latest = [...candidates].sort((a, b) => Number(b.isInUse) - Number(a.isInUse) || b.usedAt - a.usedAt);
  const having = (wanted: Standing) => latest.filter(({ standing }) => standing === wanted);
  const mostVariants = Math.min(autoSyncLimits.variants, Math.ceil(variantShare * queries));
  const templates = new Map<string, Visits>();
  const visits = { front: [] as Candidate[], back: [] as Candidate[] };
  for (const visit of having('visited')) {
    const place = entryOf(templates, templateOf(visit.document), () => new Visits()).place(visit, mostVariants);
    if (visit.isInUse) visits.front.push(visit);
    else if (place) visits[place].push(visit);
  }
  // Among pending preloads the earlier call wins, as it would if the app had awaited each.
  return [...having('recent'), ...having('pending').reverse(), ...having('preloaded'), ...visits.front, ...visits.back];
}
