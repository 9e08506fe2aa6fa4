/** Foresees a start that stops because defaults would open documents which the running server keeps closed. */
import * as z from 'zod';
import type { Exposure } from '../../access/exposure.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { memberAt } from '../../definitions/required.ts';
import { objectWithImplied } from '../../replica/crdt/implied.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { equalValues, type ValueObject } from '../../replica/values/value.ts';
import { questionAbout, type Tally, talliesByCollection } from '../../server/upgrades/defaults/question.ts';
import { leavesQuestionOpen, testedFields } from '../../server/upgrades/defaults/tested-fields.ts';
import type { Server } from '../client/server.ts';
import { documentsIn } from './stored-findings.ts';

/** Undefined if the start will ask nothing about documents or their history. */
export async function startQuestion(
  server: Server,
  deployed: Exposure,
  definitions: Definitions,
  stopped: AbortSignal,
): Promise<readonly string[] | undefined> {
  if (deployed.readsDefaults || !leavesQuestionOpen(definitions)) return undefined;
  const byCollection = talliesByCollection(testedFields(definitions));
  for (const [collection, tallies] of byCollection) {
    for await (const document of documentsIn(server, collection, stopped))
      for (const tally of tallies) if (readsDefault(document, tally)) tally.documents += 1;
    const inVersions = tallies.filter(({ isTestedInVersions }) => isTestedInVersions);
    if (deployed.historyDays === 0 || inVersions.length === 0) continue;
    for await (const sides of versionsIn(server, collection))
      for (const tally of inVersions) if (sides.some((side) => readsDefault(side, tally))) tally.versions += 1;
  }
  return questionAbout([...byCollection.values()].flat(), definitions);
}

function readsDefault(stored: ValueObject, { definition, path }: Tally): boolean {
  const read = objectWithImplied(stored, impliedFieldsOf(definition));
  return !equalValues(memberAt(stored, path), memberAt(read, path));
}

const historyQuery = /* GraphQL */ `
  query Versions($collection: String!, $after: String) {
    history(collection: $collection, after: $after) { nodes { before after } pageInfo { hasNextPage endCursor } }
  }
`;

const pageType = z.object({
  nodes: z.array(z.object({ before: z.unknown(), after: z.unknown() })),
  pageInfo: z.object({ hasNextPage: z.boolean(), endCursor: z.string().nullable() }),
});

/** Yields the document before and after each version, as far as it existed. */
async function* versionsIn(server: Server, collection: string): AsyncGenerator<readonly ValueObject[]> {
  let cursor: string | null = null;
  do {
    const { history } = await server.ask(historyQuery, { collection, after: cursor });
    const { nodes, pageInfo } = pageType.parse(history);
    for (const { before, after } of nodes)
      yield [before, after].flatMap((side) => (side === null ? [] : [objectFromJson(side, 'version')]));
    cursor = pageInfo.hasNextPage ? pageInfo.endCursor : null;
  } while (cursor !== null);
}
