/** Foresees a start that stops because of what the definitions would do to the documents of the running server. */
import * as z from 'zod';
import type { Exposure } from '../../access/exposure.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../definitions/implied-defaults.ts';
import { narrowingChanges } from '../../definitions/losses.ts';
import { memberAt } from '../../definitions/required.ts';
import { objectWithImplied } from '../../replica/crdt/implied.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { equalValues, type ValueObject } from '../../replica/values/value.ts';
import { type ReadCollection, readByOwnCode } from '../../server/upgrades/defaults/own-code.ts';
import { questionAbout, type Tally, talliesByCollection } from '../../server/upgrades/defaults/question.ts';
import { leavesQuestionOpen, testedFields } from '../../server/upgrades/defaults/tested-fields.ts';
import { LossReport } from '../../server/upgrades/losses/loss-report.ts';
import type { Server } from '../client/server.ts';
import { draftedDocument } from './drafted-document.ts';
import { documentsIn, leftOutTestOf } from './stored-findings.ts';

/** Undefined if no document and no version stops the start. */
export async function startQuestion(
  server: Server,
  deployed: Exposure,
  definitions: Definitions,
  stopped: AbortSignal,
): Promise<readonly string[] | undefined> {
  const question = await questionAboutDefaults(server, deployed, definitions, stopped);
  const report = new LossReport();
  const shapes = new Map(Object.entries(deployed.shapes ?? {}));
  for (const change of narrowingChanges(definitions, shapes, deployed.readsDefaults)) {
    const { name } = change.definition;
    for await (const { _id, ...fields } of documentsIn(server, name, stopped))
      report.add(change, draftedDocument(name, String(_id), fields));
  }
  const refusal = report.lines();
  return question ? [...question, ...(refusal ?? [])] : refusal;
}

/** Foresees the stop for documents that the running server keeps closed, and that a default would open. */
async function questionAboutDefaults(
  server: Server,
  deployed: Exposure,
  definitions: Definitions,
  stopped: AbortSignal,
): Promise<readonly string[] | undefined> {
  if (deployed.readsDefaults) return undefined;
  const byCollection = talliesByCollection(leavesQuestionOpen(definitions) ? testedFields(definitions) : []);
  for (const [collection, tallies] of byCollection) {
    await countInDocuments(server, collection, tallies, stopped);
    const inVersions = tallies.filter(({ isTestedInVersions }) => isTestedInVersions);
    if (deployed.historyDays > 0 && inVersions.length > 0) await countInVersions(server, collection, inVersions);
  }
  const changed = new Map<string, number>();
  for (const read of deployed.leavesOutIncomplete ? [] : readByOwnCode(definitions))
    changed.set(read.definition.name, await countChanged(server, read, stopped));
  return questionAbout([...byCollection.values()].flat(), changed, definitions);
}

async function countInDocuments(server: Server, collection: string, tallies: readonly Tally[], stopped: AbortSignal) {
  for await (const document of documentsIn(server, collection, stopped))
    for (const tally of tallies) if (readsDefault(document, tally)) tally.documents += 1;
}

async function countInVersions(server: Server, collection: string, tallies: readonly Tally[]) {
  for await (const sides of versionsIn(server, collection))
    for (const tally of tallies) if (sides.some((side) => readsDefault(side, tally))) tally.versions += 1;
}

async function countChanged(server: Server, { definition, defaulted }: ReadCollection, stopped: AbortSignal) {
  const isLeftOut = leftOutTestOf(definition);
  let count = 0;
  for await (const stored of documentsIn(server, definition.name, stopped))
    if (isLeftOut(stored) || defaulted.some((path) => readsDefault(stored, { definition, path }))) count += 1;
  return count;
}

function readsDefault(stored: ValueObject, { definition, path }: Pick<Tally, 'definition' | 'path'>): boolean {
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
