/** Asks the operator before a command writes. */
import { createInterface } from 'node:readline';

/** Anything but a yes, also the end of the input, declines, and makes the exit code 1. */
export async function isConfirmed(question: string): Promise<boolean> {
  process.stderr.write(`${question} [y/N] `);
  const lines = createInterface({ input: process.stdin });
  const { value: answer = '' } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  if (/^y(es)?$/i.test(answer.trim())) return true;
  console.error('Nothing was changed. To go on without the question, add --yes.');
  process.exitCode = 1;
  return false;
}
