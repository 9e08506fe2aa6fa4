/** A spoke comes back when the hub no longer knows what changed since it left. */
import { eventually } from '../../test/servers/wait.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Bench, expectEqual, linkTo, orderOf, Site, setUp } from './site.ts';

export async function measureAbsence(bench: Bench): Promise<readonly string[]> {
  const documents = bench.sized(50_000);
  await using hub = await Site.hub(bench);
  await hub.upsert('orders', documents, orderOf);
  await using link = await linkTo(hub);
  await using spoke = await Site.spoke(bench, link);
  const passed = () => [link.answered.webSocket, link.asked] as const;
  const ofAll = link.answered.webSocket + link.asked;

  const rows: string[][] = [];
  for (const [round, changed] of [0, 0.001, 0.01, 0.1].map((share) => Math.ceil(share * documents)).entries()) {
    await spoke.stop();
    await hub.upsert('orders', changed, (index) => orderOf(Math.floor((index * documents) / changed), 's0', round));
    await hub.upsert('stock', 1, () => ({ _id: `round-${round}` }));
    await hub.stop();
    await hub.start();
    const before = passed();
    await spoke.start();
    const hasCompared = async () => {
      const query = `{ stockLevel(id: "round-${round}") { _id } }`;
      return (await spoke.run<{ stockLevel: object | null }>(query)).stockLevel !== null;
    };
    await eventually('the spoke has its refresh', hasCompared, 120_000);
    const seconds = (performance.now() - link.connectedAt()) / 1_000;
    const [down = 0, up = 0] = passed().map((bytes, index) => bytes - Number(before[index]));
    rows.push([changed, down / 1_000, up / 1_000, (100 * (down + up)) / ofAll, seconds].map(formatNumber));
    await expectEqual(hub, spoke);
  }
  return [
    markdownTable([
      [`changed, of ${formatNumber(documents)} documents`, 'kB down', 'kB up', '% of a first contact', 'seconds'],
      ...rows,
    ]),
    `${setUp} The spoke is stopped, and the changes are spread evenly over its scope. Then the hub is restarted, so that it`,
    'has no history, and the sites must compare all documents. The first row shows what that comparison costs by itself.',
    'The proxy counts the compressed bytes. The time runs from the connection until the spoke shows the changes.',
  ];
}
