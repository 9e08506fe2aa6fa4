/** Tests a pure state machine on each pair of state and event, and compares it with the table in its README. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Step } from '../../../../clients/client/machines/machine.ts';

interface Tagged {
  readonly kind: string;
}

/** One sample for each kind, under the kind's name. Further samples, one for each side of a guard, have any name. */
export type Samples<Union extends Tagged> = {
  readonly [Kind in Union['kind']]: Union & { readonly kind: Kind };
} & Readonly<Record<string, Union>>;

/** Spread it into a row of `expected`: these events return the very same state, and no effect. */
export const ignoring = <const Name extends string>(...events: Name[]) =>
  Object.fromEntries(events.map((event) => [event, 'ignored'])) as Record<Name, 'ignored'>;

export interface PairOptions<State, Event, Effect, States, Events> {
  /**
   * The folder in `clients/client`. Its README has tables with the columns `state`, `event`, `next state` and
   * `effects`, and any others. A cell names kinds in backticks. A `state` may be "any", and a `next state` "same".
   */
  readonly folder: string;
  readonly transition: (state: State, event: Event) => Step<State, Effect>;
  /** Declare them with `satisfies Samples<State>`, so that the compiler finds a missing pair. */
  readonly states: States;
  readonly events: Events;
  /** By the names of the samples. */
  readonly expected: NoInfer<Record<keyof States, Record<keyof Events, Step<State, Effect> | 'ignored'>>>;
}

/** A transition that changes a plain object or an array of its input then throws. */
function deeplyFrozen<Value>(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value;
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
  if (isPlain) for (const member of Object.values(Object.freeze(value))) deeplyFrozen(member);
  return value;
}

const columns = ['state', 'event', 'next state', 'effects'];

/** Each row has its cells in the order of `columns`. */
function documentedRows(folder: string): string[][] {
  const readme = readFileSync(new URL(`../../../../clients/client/${folder}/README.md`, import.meta.url), 'utf8');
  return (readme.match(/(^\|.*\n)+/gm) ?? []).flatMap((table) => {
    const [head = [], , ...rows] = table
      .trim()
      .split('\n')
      .map((line) => line.split('|').map((cell) => cell.trim()));
    if (!columns.every((column) => head.includes(column))) return [];
    return rows.map((row) => columns.map((column) => row[head.indexOf(column)] ?? ''));
  });
}

function describes(row: readonly string[], from: Tagged, event: Tagged, next: Step<Tagged, Tagged>): boolean {
  const [states = '', events = '', nextStates = '', effects = ''] = row;
  const names = (cell: string, { kind }: Tagged) => cell.includes(`\`${kind}\``);
  const hasState = states === 'any' || names(states, from);
  const hasNextState = nextStates === 'same' ? next.state.kind === from.kind : names(nextStates, next.state);
  return hasState && hasNextState && names(events, event) && next.effects.every((effect) => names(effects, effect));
}

export function testEachPair<
  State extends Tagged,
  Event extends Tagged,
  Effect extends Tagged,
  States extends Samples<NoInfer<State>>,
  Events extends Samples<NoInfer<Event>>,
>({ folder, transition, states, events, expected }: PairOptions<State, Event, Effect, States, Events>): void {
  const pairs = Object.entries<State>(states).flatMap(([stateName, state]) =>
    Object.entries<Event>(events).map(([eventName, event]) => ({
      name: `${stateName} + ${eventName}`,
      state: deeplyFrozen(state),
      event: deeplyFrozen(event),
      outcome: expected[stateName]?.[eventName],
    })),
  );

  for (const { name, state, event, outcome } of pairs) {
    test(name, () => {
      expect(outcome, 'the table of expected values lacks this pair').toBeDefined();
      const next = transition(state, event);
      const isIgnored = next.state === state && next.effects.length === 0;
      expect(isIgnored ? 'ignored' : next).toEqual(outcome);
    });
  }

  test(`${folder}/README.md lists each transition, and no other`, () => {
    const rows = documentedRows(folder);
    const unused = new Set(rows);
    const undocumented: string[] = [];
    for (const { name, state, event, outcome } of pairs) {
      if (typeof outcome !== 'object') continue;
      const matches = rows.filter((row) => describes(row, state, event, outcome));
      if (matches.length === 0) undocumented.push(name);
      for (const row of matches) unused.delete(row);
    }
    expect({ undocumented, unused: [...unused] }).toEqual({ undocumented: [], unused: [] });
  });
}
