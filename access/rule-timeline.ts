/**
 * Evaluates a rule at past log positions, to find the documents that a user has gained or lost.
 *
 * A join turns for an id at a position if its result for that id changes there. Turns are found backwards: from the
 * changed documents behind the last reference, to the documents that refer to them. The result at a past position is
 * the current result, inverted once for each later turn. So the cost depends only on what changed and turned, and past
 * versions need no index.
 */

import type { LoggedTimeline } from '../replica/changes-page.ts';
import type { Position } from '../replica/crdt/version.ts';
import { each, type Steps } from '../replica/environment/turns.ts';
import { compileFilter, type Filter, type Predicate } from '../replica/query/filters/filter.ts';
import type { Hidden } from '../replica/query/hidden-fields.ts';
import {
  dependentsOf,
  type FieldsRead,
  fieldsOf,
  judgedAtOnce,
  momentsOf,
  now,
  type Past,
  type Timeline,
} from '../replica/query/past/timeline.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { everything, unsettled } from './judgement.ts';
import {
  conditionsOf,
  type Join,
  joinedIds,
  joinsOf,
  pathOfJoin,
  type RuleFilter,
  referredIds,
  type SightRules,
  withoutJoins,
} from './rule-filter.ts';
import { shortHash, textOf } from './text.ts';
import { Verdicts } from './verdicts.ts';

/** By id: the positions at which a join turned, rising. No list is empty. */
type Turns = ReadonlyMap<string, readonly Position[]>;

export class RuleTimeline implements Timeline {
  readonly #rules: SightRules;
  readonly #turns: ReadonlyMap<Join, Turns>;
  readonly #present: Pick<Verdicts, 'holds'>;
  readonly #holds: Predicate;
  readonly #masks: readonly { readonly paths: readonly Hidden[]; readonly shows: Predicate }[];
  /** That of the question which these predicates are answering. */
  #position = now;

  /** @param past has the collections behind the rule's references */
  static *over(past: Past, rules: SightRules, present = new Verdicts(past.shown)): Steps<RuleTimeline> {
    const turns = new Map<Join, Turns>();
    for (const join of joinsOf(conditionsOf(rules))) turns.set(join, yield* turnsOf(past, join, present));
    return new RuleTimeline(rules, turns, present);
  }

  /** For rules that follow no reference, and so say the same at all positions. */
  static withoutJoins(rules: SightRules): RuleTimeline {
    return new RuleTimeline(rules, new Map(), { holds: () => false });
  }

  private constructor(rules: SightRules, turns: ReadonlyMap<Join, Turns>, present: Pick<Verdicts, 'holds'>) {
    this.#rules = rules;
    this.#turns = turns;
    this.#present = present;
    const testOf = (join: Join): Filter => {
      return { kind: 'passes', path: pathOfJoin(join), test: (id) => typeof id === 'string' && this.#held(join, id) };
    };
    const compiled = (rule: RuleFilter) => compileFilter(withoutJoins(rule, testOf));
    this.#holds = compiled(rules.visible ?? everything);
    this.#masks = rules.masks.map(({ paths, filter }) => ({ paths, shows: compiled(filter) }));
  }

  holds(document: StoredDocument, position: Position): boolean {
    this.#position = position;
    return this.#holds(document);
  }

  maskedIn(document: StoredDocument, position: Position): readonly Hidden[] {
    this.#position = position;
    return this.#masks.flatMap(({ paths, shows }) => (shows(document) ? [] : paths));
  }

  turnsOf(document: StoredDocument): readonly Position[] {
    return [...this.#turns].flatMap(([join, turns]) =>
      turns.size === 0 ? [] : referredIds(document, pathOfJoin(join)).flatMap((id) => turns.get(id) ?? []),
    );
  }

  turnedFrom(position: Position): Filter | undefined {
    const filters = [...this.#turns].flatMap(([join, turns]): readonly Filter[] => {
      const values = [...turns].flatMap(([id, positions]) => (positions.some((one) => one >= position) ? id : []));
      if (values.length === 0) return [];
      // An index lists a document with two concurrent creators only under one creator's reference (R2).
      return [{ kind: 'in', path: pathOfJoin(join), values }, ...(join.kind === 'is' ? [unsettled] : [])];
    });
    return filters.length === 0 ? undefined : { kind: 'or', filters };
  }

  /**
   * The timeline without the turns that journaled writes and evictions cause, which have no log position. Such an id
   * keeps its current result at all positions.
   */
  upTo(head: Position): LoggedTimeline {
    const unlogged: string[] = [];
    const logged = new Map<Join, Turns>();
    for (const [place, [join, turns]] of [...this.#turns].entries()) {
      const kept = new Map([...turns].filter(([, positions]) => positions.every((position) => position <= head)));
      logged.set(join, kept);
      for (const id of turns.keys())
        if (!kept.has(id)) unlogged.push(textOf([place, id, this.#present.holds(join, id)]));
    }
    const digest = unlogged.length === 0 ? undefined : shortHash(unlogged.sort().join());
    return Object.assign(new RuleTimeline(this.#rules, logged, this.#present), { unlogged: digest });
  }

  #held(join: Join, id: string): boolean {
    const later =
      this.#turns
        .get(join)
        ?.get(id)
        ?.filter((position) => position > this.#position) ?? [];
    return this.#present.holds(join, id) === (later.length % 2 === 0);
  }
}

/** The documents that make a join hold for one id at some time, and not at another. */
interface Witnesses {
  readonly ids: Set<string>;
  /** How many there are at the beginning, and by how many that changes at each position. */
  first: number;
  readonly growth: Map<Position, number>;
}

function* turnsOf(past: Past, join: Join, present: Verdicts): Steps<Turns> {
  const behind = yield* RuleTimeline.over(past, { visible: join.filter, masks: [] }, present);
  const ids = yield* dependentsOf(past, behind, join.collection, past.since + 1);
  for (const id of past.changedIds(join.collection)) ids.add(id);
  const byId = new Map<string, Witnesses>();
  yield* each(ids, (id) => addWitness(byId, past, behind, join, id), judgedAtOnce);
  const turns = new Map<string, readonly Position[]>();
  const addTurns = ([id, witnesses]: readonly [string, Witnesses]) => {
    const positions = turnsBy(witnesses);
    // One match that was there all the time outweighs the others.
    if (positions.length === 0 || (join.kind === 'some' && present.hasSome(join, id, witnesses.ids))) return;
    turns.set(id, positions);
  };
  yield* each(byId, addTurns, judgedAtOnce);
  return turns;
}

function addWitness(byId: Map<string, Witnesses>, past: Past, behind: Timeline, join: Join, id: string): void {
  const moments = momentsOf(past, behind, join.collection, id).map(({ position, seen }) => {
    return { position, joined: seen ? joinedIds(join, seen) : [] };
  });
  for (const joinedId of new Set(moments.flatMap(({ joined }) => joined))) {
    const counts = moments.map(({ joined }) => Number(joined.includes(joinedId)));
    if (!counts.includes(0)) continue;
    const witnesses = byId.getOrInsertComputed(joinedId, () => ({ ids: new Set(), first: 0, growth: new Map() }));
    witnesses.ids.add(id);
    witnesses.first += counts[0] ?? 0;
    for (const [at, { position }] of moments.entries()) {
      const growth = (counts[at] ?? 0) - (counts[at - 1] ?? counts[0] ?? 0);
      witnesses.growth.set(position, (witnesses.growth.get(position) ?? 0) + growth);
    }
  }
}

/** The positions at which the first of them came, or the last went. */
function turnsBy({ first, growth }: Witnesses): readonly Position[] {
  let count = first;
  return [...growth]
    .sort(([one], [other]) => one - other)
    .flatMap(([position, more]) => {
      const before = count;
      count += more;
      return before > 0 === count > 0 ? [] : position;
    });
}

/** The fields that a rule reads: in its own collection, and in those behind its references. */
export function fieldsReadBy(collection: string, rule: RuleFilter): FieldsRead {
  const fields = new Map<string, readonly string[]>();
  const add = (name: string, condition: RuleFilter, more: readonly string[]) => {
    const own = fieldsOf(withoutJoins(condition, (join) => ({ kind: 'exists', path: pathOfJoin(join), value: true })));
    fields.set(name, [...new Set([...(fields.get(name) ?? []), ...own, ...more])]);
    for (const join of joinsOf(condition))
      add(join.collection, join.filter, join.kind === 'some' ? join.reference.slice(0, 1) : []);
  };
  add(collection, rule, []);
  return fields;
}
