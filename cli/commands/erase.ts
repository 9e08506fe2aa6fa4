/** `tideline erase`: erases a document and its dependents at a running server. docs/guide/erasure.md. */
import { setTimeout as pause } from 'node:timers/promises';
import { Command } from 'commander';
import * as z from 'zod';
import { erasureLimits } from '../../common/limits/erasure.ts';
import { printable } from '../../common/printable.ts';
import { builtInFields } from '../client/built-in-fields.ts';
import { adminSecretIn, urlOption } from '../client/command-line.ts';
import { isConfirmed } from '../client/confirmation.ts';
import { count } from '../client/progress.ts';
import { Server } from '../client/server.ts';

interface Options {
  readonly url: string;
  readonly subject?: string;
  readonly yes?: true;
}

export const command = new Command('erase')
  .description('Removes a document and its dependents for good, with their versions, events and files.')
  .argument('<collection>')
  .argument('<id>', 'the document may have been removed before')
  .option('--subject <subject>', "also ends this user's sessions, and erases their unused uploads")
  .option('--yes', 'does not ask')
  .addOption(urlOption())
  .action(erase);

const workType = z.object({
  counts: z.array(z.object({ collection: z.string(), erased: z.number(), cleared: z.number() })),
  files: z.number(),
});
const previewType = workType.extend({ warning: z.string().nullable() });
const places = z.array(z.object({ place: z.string(), remedy: z.string() }));
const reportType = workType.extend({
  state: z.string(),
  problem: z.string().nullable(),
  pending: places,
  outOfReach: places,
});

const work = 'counts { collection erased cleared } files';
const report = `{ state problem ${work} pending { place remedy } outOfReach { place remedy } }`;
const [declared, passed] = ['$collection: String!, $id: ID!', 'collection: $collection, id: $id'];

async function erase(collection: string, id: string, { url, subject, yes }: Options): Promise<void> {
  const server = new Server({ url, bearer: adminSecretIn(process.env) });
  const field = await builtInFields(server);
  const read = async (name: string, selection: string) =>
    (await server.ask(`query (${declared}) { ${field('query', name)}(${passed}) ${selection} }`, { collection, id }))[
      name
    ];
  const name = printable(`${collection} ${JSON.stringify(id)}`);
  const preview = previewType.parse(await read('erasurePreview', `{ warning ${work} }`));
  if (preview.warning !== null) console.log(printable(preview.warning));
  if (preview.counts.length === 0)
    console.log(
      `The site has no document or version of ${name}: check the id. If it was removed, its bytes may remain.`,
    );
  printList(`Erasing ${name} takes:`, linesOf(preview));
  if (!yes && !(await isConfirmed('Erase for good? Nothing can undo it.'))) return;
  const mutation = `mutation (${declared}, $subject: String) { ${field('mutation', 'erase')}(${passed}, subject: $subject) ${report} }`;
  let erasure = reportType.parse((await server.ask(mutation, { collection, id, subject })).erase);
  console.error('The site goes on by itself if you stop this command.');
  while (erasure.problem === null && !['DONE', 'WAITING'].includes(erasure.state)) {
    await pause(erasureLimits.lookMilliseconds);
    erasure = reportType.parse(await read('erasure', report));
  }
  const described = (list: z.infer<typeof places>) => list.map(({ place, remedy }) => `${place}: ${remedy}`);
  printList('Erased:', preview.counts.length > 0 ? linesOf(erasure) : ['only the bytes of what was removed earlier']);
  printList('Not finished:', [...(erasure.problem === null ? [] : [erasure.problem]), ...described(erasure.pending)]);
  printList('Out of reach:', described(erasure.outOfReach));
  if (erasure.problem !== null) process.exitCode = 1;
}

const counted = (number: number, noun: string, rest: string): readonly string[] =>
  number === 0 ? [] : [`${count(number)} ${noun}${number === 1 ? '' : 's'}${rest}`];

const linesOf = ({ counts, files }: z.infer<typeof workType>): readonly string[] => [
  ...counts.flatMap(({ collection, erased }) => counted(erased, 'document', ` of ${collection}`)),
  ...counts.flatMap(({ collection, cleared }) => counted(cleared, 'reference', ` in ${collection}`)),
  ...counted(files, 'file', ''),
];

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log([title, ...lines.map((line) => `  ${printable(line)}`)].join('\n'));
}
