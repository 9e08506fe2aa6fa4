/** A new spoke loads its scope. */
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Bench, expectEqual, linkTo, orderOf, Site, setUp } from './site.ts';

const rounds = 3;

export async function measureFirstContact(bench: Bench): Promise<readonly string[]> {
  const documents = bench.sized(100_000);
  await using hub = await Site.hub(bench);
  await hub.upsert('orders', documents, orderOf);

  const results: (readonly number[])[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await using link = await linkTo(hub);
    const before = await hub.processorSeconds();
    await using spoke = await Site.spoke(bench, link);
    const seconds = (performance.now() - link.connectedAt()) / 1_000;
    const used = [(await hub.processorSeconds()) - before, await spoke.processorSeconds()];
    results.push([documents / seconds, seconds, ...used, link.answered.webSocket / documents]);
    await expectEqual(hub, spoke);
  }
  const names = [
    'documents a second',
    'seconds',
    'processor time of the hub (seconds)',
    'processor time of the spoke, with its start (seconds)',
    'bytes on the link for a document',
  ];
  const rows = names.map((name, index) => [name, formatNumber(median(results.map((all) => Number(all[index]))))]);
  return [
    markdownTable([[`${formatNumber(documents)} documents of six fields`, `median of ${rounds}`], ...rows]),
    `${setUp} The time runs from the connection of an empty spoke until it is ready, and has all documents.`,
    '',
    "The spoke's one thread sets the rate: it decodes each document, encodes it for its log, applies and indexes it, and",
    'encodes it again for its table.',
  ];
}
