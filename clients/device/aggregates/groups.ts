/** Reads the groups of the rows that match a filter. */
import { checkQuery, checkRead } from '../../../access/sight.ts';
import { invariant } from '../../../common/invariant.ts';
import { atOnce, done, each, type Steps } from '../../../replica/environment/turns.ts';
import type { GroupedQuery } from '../../../replica/query/aggregates/group-matches.ts';
import {
  checkGroupCount,
  type Group,
  Grouping,
  type GroupingDefinition,
  readPaths,
} from '../../../replica/query/aggregates/grouping.ts';
import { type AggregateQuery, type AggregateShape, grouped } from '../../../resolvers/groups.ts';
import type { SharedContext } from '../../../resolvers/shared-context.ts';
import { rowsPerStep } from '../pace.ts';
import { LocalReader } from '../reader.ts';
import type { Row } from '../row.ts';
import type { Matches, View } from '../views.ts';

/** @throws {NotSyncedError} @throws {BadUserInputError} */
export function readGroups({ reader }: SharedContext, query: AggregateQuery): AggregateShape {
  invariant(reader instanceof LocalReader, 'a device reads its own rows');
  return atOnce(grouped({ groups: (asked) => done(groupsIn(reader, asked)) }, query));
}

function groupsIn(reader: LocalReader, { collection, filter, grouping }: GroupedQuery): readonly Group[] {
  checkRead(reader, collection, readPaths(grouping));
  checkQuery(reader, { collection, filter });
  reader.cover(collection, filter);
  return reader.view(collection, GroupedView, filter, grouping).groups();
}

class GroupedView implements View {
  readonly matches: Matches;
  readonly #definition: GroupingDefinition;
  #grouping: Grouping | undefined;

  constructor(matches: Matches, definition: GroupingDefinition) {
    this.matches = matches;
    this.#definition = definition;
  }

  add(match: Row): void {
    this.#grouping?.add(match);
  }

  remove(match: Row): void {
    this.#grouping?.remove(match);
  }

  /** @throws {BadUserInputError} there are too many */
  groups(): readonly Group[] {
    const keep = (made: Grouping) => {
      this.#grouping = made;
    };
    const grouping = this.#grouping ?? this.matches.scan((candidates) => this.#grouped(candidates), keep);
    checkGroupCount(grouping.size);
    return grouping.groups();
  }

  *#grouped(candidates: Iterable<Row>): Steps<Grouping> {
    const grouping = new Grouping(this.#definition, true);
    yield* each(candidates, (row) => this.matches.isMatch(row) && grouping.add(row), rowsPerStep);
    return grouping;
  }
}
