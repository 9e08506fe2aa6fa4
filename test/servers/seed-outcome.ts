/** Reads from a server's log what became of SEED_FROM: 'not tried', 'copied', or why the copy was refused. */
import { pino } from 'pino';

export function seedOutcome() {
  let outcome = 'not tried';
  const write = (line: string) => {
    const { msg, err } = JSON.parse(line);
    if (msg.includes('SEED_FROM')) outcome = err === undefined ? 'copied' : `${err.type}: ${err.message}`;
  };
  return { logger: pino({}, { write }), outcome: () => outcome };
}
