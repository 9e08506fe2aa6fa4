/** The routes below /sinks, by which `tideline sinks` shows and steers the sinks. They are for the admin. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { BadUserInputError } from '../../common/errors.ts';
import { answerError, answerJson, answerThrown } from '../../common/http/answers.ts';
import type { Logger } from '../../common/logger.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import { instantFrom } from '../../replica/values/times.ts';
import { pathOf, searchOf } from '../http/request-target.ts';
import type { Sink } from './sink.ts';
import type { Sinks } from './sinks.ts';

interface Asked {
  readonly sink: Sink;
  readonly parameters: URLSearchParams;
  readonly turns: Turns;
}

const done = (work: Promise<void>) => work.then(() => ({}));

/** By method, and the last part of the path. */
const commands = new Map<string, (asked: Asked) => Promise<object>>([
  ['POST pause', ({ sink }) => done(sink.pause())],
  ['POST resume', ({ sink }) => done(sink.resume())],
  ['POST skip', ({ sink }) => done(sink.skip())],
  ['POST replay', ({ sink, parameters }) => done(sink.replay(timeIn(parameters.get('since'))))],
  ['POST resend', async ({ sink, parameters }) => ({ count: await sink.settleLetters('resend', idsIn(parameters)) })],
  ['POST drop', async ({ sink, parameters }) => ({ count: await sink.settleLetters('drop', idsIn(parameters)) })],
  ['GET dead-letters', deadLetters],
]);

/** Those that are named come with their events. */
async function deadLetters({ sink: { records }, parameters, turns }: Asked): Promise<object> {
  const named = (id: string) => {
    const letter = records.letter(id);
    if (letter === undefined) throw new BadUserInputError('id', `the sink has no dead letter ${id}`);
    const { json, ...summary } = letter;
    return { ...summary, event: JSON.parse(json) };
  };
  const letters = idsIn(parameters)?.map(named) ?? (await turns.run(records.letters()));
  return { deadLetters: letters.map((letter) => ({ ...letter, time: new Date(letter.time).toISOString() })) };
}

const idsIn = (parameters: URLSearchParams) => (parameters.has('id') ? parameters.getAll('id') : undefined);

function timeIn(text: string | null): number | undefined {
  if (text === null) return undefined;
  const time = Date.parse(instantFrom(text) ?? '');
  if (Number.isNaN(time)) throw new BadUserInputError('since', 'must be an instant, such as 2026-02-28T12:00:00Z');
  return time;
}

export function commandsHandler(sinks: Sinks, turns: Turns, logger: Logger) {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [name = '', ...rest] = pathOf(request).split('/').slice(2);
    response.setHeader('Cache-Control', 'no-store');
    if (name === '' && request.method === 'GET') return answerJson(response, 200, { sinks: sinks.statuses() });
    const command = commands.get(`${request.method} ${rest.join('/')}`);
    if (command === undefined) {
      const known = [...commands.keys()].map((key) => key.replace(' ', ' /sinks/<sink>/'));
      return answerError(response, 'NOT_FOUND', `nothing is at this path: see GET /sinks, ${known.join(', ')}`);
    }
    const sink = sinks.get(name);
    if (sink === undefined) return answerError(response, 'NOT_FOUND', `the definitions have no sink ${name}`);
    if (sink.definition.target === undefined)
      throw new BadUserInputError('sink', `${name} is a feed, which delivers nothing: its readers keep their cursors`);
    answerJson(response, 200, await command({ sink, parameters: searchOf(request), turns }));
    if (request.method === 'POST') logger.info({ sink: name, command: rest[0] }, 'an operator has steered a sink');
  };
  return (request: IncomingMessage, response: ServerResponse): Promise<void> =>
    answer(request, response).catch((error: unknown) => answerThrown(response, error, logger));
}
