/**
 * Prints `N passed, N failed` for several JSON reports of Vitest together, for those who read only the end of a log.
 */
import { existsSync, readFileSync } from 'node:fs';

let [passed, failed] = [0, 0];
for (const file of process.argv.slice(2)) {
  // A run that ended before its report counts as one failure, and so does a file that failed outside its tests.
  if (!existsSync(file)) {
    failed += 1;
    continue;
  }
  const { numPassedTests, numFailedTests, testResults } = JSON.parse(readFileSync(file, 'utf8'));
  const hasFailed = ({ status }) => status === 'failed';
  passed += numPassedTests;
  failed +=
    numFailedTests + testResults.filter((one) => hasFailed(one) && !one.assertionResults.some(hasFailed)).length;
}
console.log(`${passed} passed, ${failed} failed`);
