/** `tideline doctor`: docs/guide/command-line.md, section "Doctor". */
import { styleText } from 'node:util';
import { Command } from 'commander';
import { DefinitionError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { diagnose, judgeReplica } from '../../server/inspection/diagnosis.ts';
import { advice, counted, fault } from '../../server/inspection/findings.ts';
import { mutationFindingsInTexts } from '../../server/inspection/mutation-findings.ts';
import { loadApp } from '../../server/process/app.ts';
import { adminSecretIn, urlOption } from '../client/command-line.ts';
import { messageOf, Server } from '../client/server.ts';

const signs = {
  good: styleText('green', '✓'),
  advice: styleText('yellow', '!'),
  fault: styleText('red', '✗'),
} as const satisfies Readonly<Record<Finding['kind'], string>>;

export const command = new Command('doctor')
  .description(
    'Examines settings, definitions, rules, the disk, Redis, clocks, a running server and its links, and says what to do about each fault.',
  )
  .addOption(urlOption())
  .action(async ({ url }: { readonly url: string }) => {
    const { configuration, importFile } = await loadApp(process.env, process.cwd());
    console.log(`${signs.good} Node ${process.versions.node}`);
    let faults = 0;
    const show = ({ kind, text }: Finding) => {
      console.log(`${signs[kind]} ${text}`);
      if (kind === 'fault') faults += 1;
    };
    const definitions = await loadDefinitions(configuration.definitionsFile, importFile);
    for (const finding of await diagnose(configuration, definitions, process.env)) show(finding);
    for (const finding of await diagnoseSchema(definitions)) show(finding);
    const server = new Server({ url, bearer: adminSecretIn(process.env), patienceMilliseconds: 0 });
    for (const finding of await diagnoseServer(server)) show(finding);
    // Only the server knows whether its application gives it a blob store.
    for (const finding of await findingsAbout('document', server)) show(finding);
    if (configuration.hub || definitions.spokes)
      for (const finding of await findingsAbout('link', server)) show(finding);
    console.log(faults === 0 ? 'No faults' : counted(faults, 'fault'));
    process.exitCode = faults === 0 ? 0 : 1;
  });

async function diagnoseSchema(definitions: Definitions): Promise<readonly Finding[]> {
  try {
    return mutationFindingsInTexts(await loadSchema(definitions), definitions);
  } catch (error) {
    if (error instanceof DefinitionError) return [fault(`The server would not start: ${error.message}`)];
    throw error;
  }
}

const statusQuery = '{ replica { id connected unsent clock peers { id behindBy } } }';

async function diagnoseServer(server: Server): Promise<readonly Finding[]> {
  let status: unknown;
  try {
    ({ replica: status } = await server.ask(statusQuery, {}));
  } catch (error) {
    return [advice(`No running server was examined: ${messageOf(error)}`)];
  }
  if (!isRecord(status)) return [];
  const peers = Array.isArray(status.peers) ? status.peers.filter(isRecord) : [];
  const read = {
    id: String(status.id),
    connected: status.connected === true,
    unsent: Number(status.unsent),
    problem: await problemAt(server),
    clockMilliseconds: Date.parse(String(status.clock)),
    peers: peers.map(({ id, behindBy }) => ({ id: String(id), behindBy: Number(behindBy) })),
  };
  return judgeReplica(read, Date.now());
}

/** Undefined also without the admin's secret. */
async function problemAt(server: Server): Promise<string | undefined> {
  const { replica } = await server.ask('{ replica { inspection { problem } } }', {}).catch(() => ({ replica: null }));
  const problem = isRecord(replica) && isRecord(replica.inspection) ? replica.inspection.problem : undefined;
  return typeof problem === 'string' ? problem : undefined;
}

const isFinding = (one: unknown): one is Finding =>
  isRecord(one) && Object.hasOwn(signs, String(one.kind)) && typeof one.text === 'string';

/** Only the server knows how its documents and its links are. */
async function findingsAbout(subject: 'document' | 'link', server: Server): Promise<readonly Finding[]> {
  try {
    const { replica } = await server.ask(`{ replica { inspection { found: ${subject}Findings { kind text } } } }`, {});
    const found = isRecord(replica) && isRecord(replica.inspection) ? replica.inspection.found : undefined;
    return Array.isArray(found) ? found.filter(isFinding) : [];
  } catch (error) {
    return [advice(`The ${subject}s of the site were not examined: ${messageOf(error)}`)];
  }
}
