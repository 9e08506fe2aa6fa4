/** One embedded replica. It is closed, with the default limits, unless the environment in JSON says otherwise. */
import { openIdentity } from '../../server/identity/identity.ts';
import { signToken } from '../../server/identity/sign-token.ts';
import { openServer } from '../open-server.ts';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';

const [definitions = '', environment = '{}'] = process.argv.slice(2);
const secret = 'only for measurements, 32 characters';
const { configuration, system, port } = await openServer({
  COLLECTIONS: definitions,
  JWT_SECRET: secret,
  // As in production: a server for its developer alone looks for names that do not exist.
  PUBLIC_URL: 'https://api.example.org',
  ...JSON.parse(environment),
});

answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  /** A token for a subject, who has the role of the same name. An open server needs none. */
  token: (subject) =>
    configuration.identity.keys === undefined
      ? undefined
      : signToken({ subject: String(subject), roles: [String(subject)], secret }, configuration.identity),
  /** The processor time in which the server identifies the sender of a known token, in microseconds. */
  identify: (tokens) => timeIdentify(Array.isArray(tokens) ? tokens.map(String) : []),
});

async function timeIdentify(tokens: readonly string[]): Promise<number> {
  const { logger, timers, elapsed } = system;
  const identity = await openIdentity({ settings: configuration.identity, logger, now: timers.now, elapsed });
  const headers = Buffer.from(tokens.map((token) => `Bearer ${token}`).join('\n'));
  const passes = 50;
  let microseconds = 0;
  for (let pass = 0; pass <= passes; pass += 1) {
    // Each request brings a new string, whose hash is not known yet.
    const received = headers.toString('latin1').split('\n');
    const begun = cpuMicroseconds();
    for (const header of received) {
      const principal = identity.identify(header);
      if (principal instanceof Promise) await principal;
    }
    // In the first pass, the tokens are verified.
    if (pass > 0) microseconds += cpuMicroseconds() - begun;
  }
  identity.close();
  return microseconds / (passes * tokens.length);
}
