/** `npm run test:times -- LOG` records the times in the log of a run. Files that did not pass in it keep their times. */
import { readFileSync, writeFileSync } from 'node:fs';
import { projectFiles } from '../tidy/source-files.ts';
import { secondsOf, timesIn } from './times.ts';

const logs = process.argv.slice(2).map((path) => readFileSync(path, 'utf8'));
const measured = timesIn(logs.join('\n'));
const count = Object.keys(measured).length;
if (count === 0) {
  console.error('Name a log in which test files passed: .ci/run all | tee ci.log; npm run test:times -- ci.log');
  process.exit(1);
}

const paths = projectFiles().map(({ path }) => path);
const times: Record<string, number> = {};
for (const path of paths.sort()) {
  const seconds = measured[path] ?? secondsOf(path);
  if (seconds > 0) times[path] = seconds;
}
writeFileSync(new URL('./times.json', import.meta.url), `${JSON.stringify(times, undefined, 2)}\n`);
console.log(`Recorded the times of ${count} files in test/suites/times.json`);
