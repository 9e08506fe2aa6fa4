/** Does the work of `npx tideline import` for each file that it is asked to import. */

import { importFile } from '../../cli/import/import-file.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { collection } from '../crdt/workload.ts';
import { answerQuestions } from '../site/child.ts';

const [port = ''] = process.argv.slice(2);
answerQuestions({
  import: async (path) => {
    const code = await importFile({
      collection,
      path: String(path),
      url: `http://127.0.0.1:${port}/graphql`,
      idField: undefined,
      batchDocuments: commandLimits.importDocuments,
      from: 1,
      stopped: new AbortController().signal,
      commandFrom: String,
    });
    if (code !== 0) throw new Error(`an import ended with exit code ${code}`);
  },
});
