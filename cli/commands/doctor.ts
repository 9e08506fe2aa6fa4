/** `tideline doctor`: docs/guide/command-line.md, section "Doctor". */
import { styleText } from 'node:util';
import { Command } from 'commander';
import { adminSecretIn, urlOption } from '../client/command-line.ts';
import { isRecord, messageOf, Server } from '../client/server.ts';
import { counted, diagnose, type Finding } from '../site/diagnosis.ts';
import { serverConfiguration } from '../site/settings.ts';

const signs = {
  good: styleText('green', '✓'),
  advice: styleText('yellow', '!'),
  fault: styleText('red', '✗'),
} as const satisfies Readonly<Record<Finding['kind'], string>>;

export const command = new Command('doctor')
  .description(
    'Examines settings, definitions, rules, the disk, Redis, clocks and a running server, and says what to do about each fault.',
  )
  .addOption(urlOption())
  .action(async ({ url }: { readonly url: string }) => {
    const configuration = serverConfiguration();
    console.log(`${signs.good} Node ${process.versions.node}`);
    let faults = 0;
    const show = ({ kind, text }: Finding) => {
      console.log(`${signs[kind]} ${text}`);
      if (kind === 'fault') faults += 1;
    };
    for await (const finding of diagnose(configuration, process.env)) show(finding);
    for (const finding of await diagnoseServer(url)) show(finding);
    console.log(faults === 0 ? 'No faults' : counted(faults, 'fault'));
    process.exitCode = faults === 0 ? 0 : 1;
  });

const statusQuery = '{ replica { id connected unsent clock peers { id behindBy } } }';

async function diagnoseServer(url: string): Promise<readonly Finding[]> {
  const server = new Server({ url, bearer: adminSecretIn(process.env), patienceMilliseconds: 0 });
  let status: unknown;
  try {
    ({ replica: status } = await server.ask(statusQuery, {}));
  } catch (error) {
    return [{ kind: 'advice', text: `No running server was examined: ${messageOf(error)}` }];
  }
  return isRecord(status) ? judgeServer(status, Date.now()) : [];
}

/** @param now milliseconds since 1970, by the clock of this machine */
function judgeServer(status: Readonly<Record<string, unknown>>, now: number): readonly Finding[] {
  const { id, connected, unsent, clock, peers } = status;
  const others = Array.isArray(peers) ? peers.filter(isRecord) : [];
  const found: Finding[] = [{ kind: 'good', text: `Replica ${id} serves, with ${others.length} others` }];
  if (connected !== true) {
    found.push({ kind: 'fault', text: `It is cut off from Redis, and keeps ${unsent} writes until Redis is back` });
  }
  // Writes carry the latest time that any replica of the site has seen.
  const ahead = Math.round((Date.parse(String(clock)) - now) / 1000);
  if (ahead > 1) {
    const text = `A clock of the site is ${ahead} s ahead of this machine: synchronise the clocks, for example by chrony`;
    found.push({ kind: 'fault', text });
  }
  for (const { id: peer, behindBy } of others) {
    if (Number(behindBy) > 0)
      found.push({ kind: 'advice', text: `Replica ${peer} is ${behindBy} transactions behind` });
  }
  return found;
}
