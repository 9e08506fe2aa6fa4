/**
 * Refuses plugins in a process with several copies of graphql. Each copy takes the types of another for no types at
 * all, so a plugin that checks permissions would find no field to guard.
 */
import { Session } from 'node:inspector';
import { fileURLToPath } from 'node:url';
import { DefinitionError } from '../../common/errors.ts';

/** A copy of which only other files are loaded, such as its parser, cannot read a schema. */
const typeSystem = /^(file:.*\/node_modules\/graphql)\/(?:__dev__\/)?type\/definition\.m?js$/;

/** Call it once the plugins are imported. @throws {DefinitionError} */
export function checkOneGraphql(): void {
  const copies = new Set(loadedScripts().flatMap((url) => typeSystem.exec(url)?.[1] ?? []));
  if (copies.size <= 1) return;
  const lines = [
    'plugins: several copies of graphql are loaded, so a plugin may misread the schema and let everything pass:',
    ...Array.from(copies, (url) => `  ${fileURLToPath(url)}`),
    'Run npm dedupe. If they remain, run npm install graphql, add "overrides": { "graphql": "$graphql" } to package.json, and install again',
  ];
  throw new DefinitionError(lines.join('\n'));
}

/** Only the inspector lists ES modules, which `require.cache` lacks. It opens no port, and answers at once. */
function loadedScripts(): readonly string[] {
  const urls: string[] = [];
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  session.disconnect();
  return urls;
}
