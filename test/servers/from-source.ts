/** With `node --import`, leads the names that tsconfig.json has `paths` for to their code, as Node ignores those. */
import { createRequire, registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import packageFile from '../../package.json' with { type: 'json' };

const root = new URL('../../', import.meta.url);

const sources = new Map(
  Object.entries(packageFile.exports).flatMap(([name, built]) => {
    const module = /^\.\/dist\/(.*)\.js$/.exec(built)?.[1];
    return module === undefined ? [] : [[name.replace('.', 'tideline'), new URL(`${module}.ts`, root).href] as const];
  }),
);

const ofClients = createRequire(new URL('test/clients/', root));

/** The server imports this optional peer, which only test/clients installs. */
const betterAuth = (name: string, importer = '') =>
  /^better-auth(?:\/|$)/.test(name) && importer.startsWith(new URL('server/', root).href)
    ? pathToFileURL(ofClients.resolve(name)).href
    : undefined;

registerHooks({
  resolve(name, context, next) {
    const url = sources.get(name) ?? betterAuth(name, context.parentURL);
    return url === undefined ? next(name, context) : { url, shortCircuit: true };
  },
});
