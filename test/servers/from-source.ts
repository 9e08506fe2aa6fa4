/** With `node --import`, leads the names that tsconfig.json has `paths` for to their code, as Node ignores those. */
import { registerHooks } from 'node:module';
import packageFile from '../../package.json' with { type: 'json' };

const root = new URL('../../', import.meta.url);

const sources = new Map(
  Object.entries(packageFile.exports).flatMap(([name, built]) => {
    const module = /^\.\/dist\/(.*)\.js$/.exec(built)?.[1];
    return module === undefined ? [] : [[name.replace('.', 'tideline'), new URL(`${module}.ts`, root).href] as const];
  }),
);

const ofClients = new URL('test/clients/', root).href;

registerHooks({
  resolve: (name, context, next) =>
    /^better-auth(?:\/|$)/.test(name)
      ? next(name, { ...context, parentURL: ofClients })
      : next(sources.get(name) ?? name, context),
});
