/** Preloaded into the child processes of tests. It appends the failures of their servers to a file beside it. */
const { subscribe } = require('node:diagnostics_channel');
const { appendFileSync } = require('node:fs');
const { join } = require('node:path');

subscribe('tideline:failure', (failure) => {
  try {
    appendFileSync(join(__dirname, 'failures.jsonl'), `${JSON.stringify(failure)}\n`);
  } catch {
    // Some tests limit the size of the process's files. An error here would end the server that they observe.
  }
});
