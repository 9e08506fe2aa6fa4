/**
 * A sieve tests a filter on the bytes of a stored record, because decoding would take most of a scan's time. It gives
 * the answer that the filter would give on the decoded document, or no answer, and the record is then decoded.
 */
import type { PartialDecoder } from '../../codec/partial-decoder.ts';
import { memberAt } from '../../crdt/document.ts';
import { hasSet, valueWithImplied } from '../../crdt/implied.ts';
import { formAt, isIdPath, withoutForm } from '../../query/filters/fields.ts';
import { type Comparison, compileComparison, type Filter } from '../../query/filters/filter.ts';
import { mergeTestAt } from '../../query/filters/merge-paths.ts';
import { impliedAt, type Part } from '../../query/implied-values.ts';
import { isMembersPath } from '../../query/members.ts';
import { isSearchPath } from '../../query/text/search.ts';
import { sortKey } from '../../values/forms.ts';
import type { Path } from '../../values/keypath.ts';
import { isWellFormed, type Value } from '../../values/value.ts';
import { compileTextTest } from './text-tests.ts';

/** Tests the document that a decoder has found. Undefined: only the decoded document can tell. */
export type Sieve = (found: PartialDecoder) => boolean | undefined;

const undecided: Sieve = () => undefined;

/** @param part that of the decoder, with the fields that the filter reads */
export function compileSieve(filter: Filter, part: Part): Sieve {
  switch (filter.kind) {
    case 'and':
    case 'or':
      return decidedBy(
        filter.kind === 'or',
        filter.filters.map((member) => compileSieve(member, part)),
      );
    case 'not': {
      const sieve = compileSieve(filter.filter, part);
      return (found) => {
        const verdict = sieve(found);
        return verdict === undefined ? undefined : !verdict;
      };
    }
    // The partial decoder accepts only settled documents, for which these wrappers equal their inner filter.
    case 'certain':
    case 'complete':
      return compileSieve(filter.filter, part);
    // A test may read other records, which would overwrite these bytes.
    case 'passes':
    case 'masked':
      return undecided;
    default:
      return compileCondition(filter, part);
  }
}

/** @param decisive the verdict of a member that decides for all */
function decidedBy(decisive: boolean, sieves: readonly Sieve[]): Sieve {
  const [only] = sieves;
  if (only !== undefined && sieves.length === 1) return only;
  return (found) => {
    let verdict: boolean | undefined = !decisive;
    for (const sieve of sieves) {
      const one = sieve(found);
      if (one === decisive) return decisive;
      if (one === undefined) verdict = undefined;
    }
    return verdict;
  };
}

type Condition = Comparison | Extract<Filter, { readonly kind: 'exists' }>;

function compileCondition(condition: Condition, { keys, implied: all }: Part): Sieve {
  const path = withoutForm(condition.path);
  const [key = ''] = path;
  const field = keys.indexOf(key);
  // A decoder takes half a surrogate pair in a key for another character.
  if (field < 0 || !isStored(path) || !keys.every(isWellFormed)) return undecided;
  const implied = impliedAt(all, [key]);
  // A renamed field depends on several keys, and a set on its presence.
  if (implied.some((one) => one.aliases.length > 0 || hasSet(one))) return undecided;
  const [impliedField] = implied;
  const holds = compileValueTest(condition, path);
  const ifAbsent = holds(impliedField?.value);
  const textTest = condition.path.length === 1 ? compileTextTest(condition) : undefined;
  return (found) => {
    if (!found.has(field)) return ifAbsent;
    const verdict = textTest && found.testString(field, textTest);
    if (verdict !== undefined) return verdict;
    const value = found.value(field);
    if (value === undefined) return undefined;
    return holds(impliedField ? valueWithImplied(value, impliedField) : value);
  };
}

/** False for the keypaths at which a document has computed values. */
const isStored = (path: Path): boolean =>
  !isIdPath(path) &&
  !isSearchPath(path) &&
  !isMembersPath(path) &&
  formAt(path) === undefined &&
  mergeTestAt(path) === undefined;

/** Tests the value of the top-level field in which a condition reads. @param path the condition's, without its form */
function compileValueTest(condition: Condition, path: Path): (whole: Value | undefined) => boolean {
  if (condition.kind === 'exists') return (whole) => (memberAt(whole, path, 1) !== undefined) === condition.value;
  const form = formAt(condition.path);
  const test = compileComparison(condition);
  return (whole) => {
    const value = memberAt(whole, path, 1);
    return value !== undefined && test(form === undefined ? value : sortKey(form, value));
  };
}
