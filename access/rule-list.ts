/** The rules of one action, or of a field's `read` or `write`, for one principal. One of them is enough. */
import { claimAt } from '../definitions/claims.ts';
import type { AllowedOperations, Condition, Grantee, Rule, RulePath, UpdateRule } from '../definitions/rules.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import type { ValueObject } from '../replica/values/value.ts';
import { anyOf, certainly, despiteMerges, everything, nothing, pathOf } from './judgement.ts';
import { ruleName } from './listed-rules.ts';
import { blamed, type Cause, claimsIn, conjunctsOf, type Failure, fieldsIn, type Outcome } from './refusals.ts';
import { isPlain, pathsOf, type RuleFilter } from './rule-filter.ts';
import { inWords } from './rule-words.ts';
import { unsettledIn } from './unsettled-cause.ts';
import { compileRule, type Referred, type RulePredicate } from './verdicts.ts';
import type { Write } from './writes.ts';

/** A principal, as far as the rules ask. */
export interface Holder {
  readonly isSignedIn: boolean;
  readonly roles: readonly string[];
  readonly claims: ValueObject;
}

export function isGranted(grantee: Grantee, holder: Pick<Holder, 'isSignedIn' | 'roles'>): boolean {
  if (grantee.to === 'roles') return grantee.roles.some((role) => holder.roles.includes(role));
  return grantee.to === 'anyone' || holder.isSignedIn;
}

const filterOf = (condition: Condition | undefined, { claims }: Holder): RuleFilter =>
  condition === undefined ? everything : certainly(true, condition, claims);

/** The documents for which one of the rules holds. */
export const filterOfRules = (rules: readonly Rule[], holder: Holder): RuleFilter =>
  despiteMerges(
    anyOf(rules.flatMap(({ grantee, where }) => (isGranted(grantee, holder) ? filterOf(where, holder) : []))),
  );

type AllowedPaths = Readonly<Record<keyof AllowedOperations, readonly Path[]>>;

/** A rule for a write. One that judges a single document has the same condition on both sides. */
export interface Alternative extends Omit<UpdateRule, 'only'> {
  /** Its place in the definitions: `access.update.1`, `salary.write`. */
  readonly name: string;
  /** Undefined if the rule does not apply to the principal. */
  readonly holds: Readonly<Record<'before' | 'after', RulePredicate>> | undefined;
  readonly only: AllowedPaths | undefined;
}

/** What the rules judge. */
export interface Judged {
  /** Given for an update: the document as it was, and the rules that allowed it then. */
  readonly former?: Former | undefined;
  readonly document: StoredDocument;
  readonly writes: () => readonly Write[];
  readonly referred: Referred;
  /** The custom mutation that makes the write, if a `through` names it. */
  readonly mutation?: string | undefined;
}

export interface Former {
  readonly document: StoredDocument;
  /**
   * The rules whose `before` condition held. They are found before the write, which may change referenced documents.
   */
  readonly passed: readonly Alternative[];
}

/** How a failure is told. */
export interface Telling {
  /** The fields whose conditions the client cannot test; undefined for the operator, who may know all. */
  readonly unseen: readonly Path[] | undefined;
  /** The name of the field that a write changes. */
  readonly fieldOf: (path: Path) => string;
}

export class RuleList {
  readonly #holder: Holder;
  readonly #alternatives: readonly Alternative[];

  constructor(name: string, rules: readonly (Rule | UpdateRule)[], holder: Holder) {
    this.#holder = holder;
    const compiled = (condition: Condition | undefined) => compileRule(despiteMerges(filterOf(condition, holder)));
    this.#alternatives = rules.map((rule, place): Alternative => {
      const { grantee, through } = rule;
      const { before, after, only } =
        'where' in rule ? { before: rule.where, after: rule.where, only: undefined } : rule;
      const holdsAfter = isGranted(grantee, holder) ? compiled(after) : undefined;
      return {
        name: ruleName(name, rules, place),
        grantee,
        through,
        before,
        after,
        holds: holdsAfter && { before: before === after ? holdsAfter : compiled(before), after: holdsAfter },
        only: only && allowedPaths(only, holder),
      };
    });
  }

  /** The rules that allow an update of the document as it is. */
  passedBy(before: StoredDocument, referred: Referred): readonly Alternative[] {
    return this.#alternatives.filter(({ holds }) => holds?.before(before, referred));
  }

  allows(judged: Judged): boolean {
    return this.#alternatives.some((one) => isAllowing(one, judged));
  }

  /** Why each rule refuses what `allows` does not allow. @param judged undefined if no rule applies to the principal */
  failures(judged: Judged | undefined, telling: Telling): readonly Failure[] {
    return this.#alternatives.map((one) => this.#failureOf(one, judged, telling));
  }

  /** What each rule says. @param judged undefined for a list, for which a rule counts if a document can match it */
  outcomes(judged: Judged | undefined, telling: Telling): readonly Outcome[] {
    return this.#alternatives.map((one) => {
      const allows = judged ? isAllowing(one, judged) : one.holds && filterOf(one.after, this.#holder) !== nothing;
      return allows ? { rule: one.name } : this.#failureOf(one, judged, telling);
    });
  }

  #causeOf(condition: Condition, tested?: Pick<Judged, 'document' | 'referred'>): Cause {
    const missing = claimsIn(condition).filter(({ path }) => claimAt(this.#holder.claims, path) === undefined);
    const missingClaims = [...new Set(missing.map(({ path }) => path.join('.')))];
    const unsettled = tested && unsettledIn(condition, tested.document, tested.referred);
    return { needs: inWords(condition), ...(missing.length > 0 && { missingClaims }), ...(unsettled && { unsettled }) };
  }

  #failureOf(one: Alternative, judged: Judged | undefined, { unseen, fieldOf }: Telling): Failure {
    const { name: rule, grantee, through } = one;
    // This reason comes first, because no role and no other value would help.
    if (through && !admits(one, judged?.mutation)) return { rule, failed: 'through', mutations: through };
    if (one.holds === undefined)
      return grantee.to === 'roles' ? { rule, failed: 'role', roles: grantee.roles } : { rule, failed: 'signedIn' };
    const isKnown = (condition: Condition) => {
      const filter = filterOf(condition, this.#holder);
      if (unseen === undefined) return true;
      return isPlain(filter) && [...pathsOf(filter)].every((path) => !unseen.some((other) => overlaps(path, other)));
    };
    if (judged === undefined) {
      const cause = unseen === undefined && one.after && this.#causeOf(one.after);
      return { rule, failed: 'filter', fields: conjunctsOf(one.after).flatMap(fieldsIn), ...cause };
    }
    const { former, document, referred } = judged;
    const sides = [
      ...(former && !former.passed.includes(one) ? [['before', one.before, former.document] as const] : []),
      [former ? 'after' : 'filter', one.after, document] as const,
    ];
    for (const [failed, whole, tested] of sides) {
      const holds = (condition: Condition) =>
        compileRule(despiteMerges(filterOf(condition, this.#holder)))(tested, referred);
      const known: Condition = { kind: 'and', conditions: conjunctsOf(whole).filter(isKnown) };
      if ((failed === 'before' && unseen === undefined) || !holds(known)) {
        const { condition, fields } = blamed(known, holds);
        const cause = unseen === undefined && this.#causeOf(condition, { document: tested, referred });
        return { rule, failed, fields, ...cause };
      }
    }
    const outside = firstOutside(one.only, judged.writes);
    if (outside !== undefined)
      return { rule, failed: 'only', operation: outside.kind, fields: [fieldOf(outside.path)] };
    const unknown = [...conjunctsOf(former && one.before), ...conjunctsOf(one.after)].filter((part) => !isKnown(part));
    return { rule, failed: 'filter', fields: fieldsIn({ kind: 'and', conditions: unknown }) };
  }
}

/** A caller that names no mutation passes no `through`, so a new way of writing is closed by default. */
const admits = ({ through }: Alternative, mutation: string | undefined): boolean =>
  through === undefined || (mutation !== undefined && through.includes(mutation));

const isAllowing = (one: Alternative, { former, document, writes, referred, mutation }: Judged): boolean =>
  admits(one, mutation) &&
  (former === undefined || former.passed.includes(one)) &&
  one.holds?.after(document, referred) === true &&
  firstOutside(one.only, writes) === undefined;

/** Paths with a missing claim allow nothing. */
function allowedPaths({ set, remove, increment, setAttachment }: AllowedOperations, { claims }: Holder): AllowedPaths {
  const known = (paths: readonly RulePath[]) =>
    paths.flatMap((path) => {
      const found = pathOf(path, claims);
      return found === undefined ? [] : [found];
    });
  return { set: known(set), remove: known(remove), increment: known(increment), setAttachment: known(setAttachment) };
}

/** The first write that `only` does not allow. */
const firstOutside = (only: AllowedPaths | undefined, writes: () => readonly Write[]): Write | undefined =>
  only &&
  writes().find(({ kind, path }) => {
    const paths = kind === 'setAttachment' ? [...only.setAttachment, ...only.set] : only[kind];
    return !paths.some((allowed) => isWithin(path, allowed));
  });
