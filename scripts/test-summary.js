/**
 * Sums up several JSON reports of Vitest, for those who read only the end of a log: the slowest files, the tests that
 * failed, and then `N passed, N failed`.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, relative } from 'node:path';

const listedFiles = 25;
const listedFailures = 10;
const linesPerFailure = 8;

const paths = process.argv.slice(2);
const reports = paths.filter(existsSync).map((path) => JSON.parse(readFileSync(path, 'utf8')));
const files = reports.flatMap(({ testResults }) => testResults);
const sum = (items, numberOf) => items.reduce((total, item) => total + numberOf(item), 0);

// From the start of a file's first test to the end of its last one: without its imports and its first `beforeAll`.
const secondsOf = ({ startTime, endTime }) => (endTime - startTime) / 1000;
console.log(`\nThe tests of ${files.length} files took ${Math.round(sum(files, secondsOf))} s. The slowest:`);
for (const file of files.toSorted((one, other) => secondsOf(other) - secondsOf(one)).slice(0, listedFiles)) {
  console.log(`${secondsOf(file).toFixed(0).padStart(5)} s  ${relative('.', file.name)}`);
}

const hasFailed = ({ status }) => status === 'failed';

/** A file that failed outside its tests counts as one failure. The report has no message if its process died. */
function failuresOf(file) {
  const path = relative('.', file.name);
  const tests = file.assertionResults.filter(hasFailed);
  if (tests.length === 0) return [{ name: path, message: file.message || 'Its process ended before its tests.' }];
  return tests.map((test) => ({ name: `${path} > ${test.fullName}`, message: test.failureMessages.join('\n') }));
}

const unfinishedRuns = paths
  .filter((path) => !existsSync(path))
  .map((path) => ({ name: basename(path, '.json'), message: 'The run ended before it wrote its report.' }));
const failures = [...unfinishedRuns, ...files.filter(hasFailed).flatMap(failuresOf)];
for (const { name, message } of failures.slice(0, listedFailures)) {
  console.log(`\nFAIL ${name}\n${message.split('\n', linesPerFailure).join('\n')}`);
}

const passed = sum(reports, ({ numPassedTests }) => numPassedTests);
console.log(`\n${passed} passed, ${failures.length} failed`);
