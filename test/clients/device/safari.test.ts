/** Holds each entry for browsers, with the libraries that it brings, to Safari 15.4. The versions are from MDN. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build, transform } from 'esbuild';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import packageFile from '../../../package.json' with { type: 'json' };
import { compilerErrors } from '../../servers/compiler.ts';
import { root } from '../../tidy/source-files.ts';

const serverEntries = ['./client/node', './next/server'];
const entryPoints = Object.entries(packageFile.exports)
  .filter(([name, path]) => name === '.' || (path.startsWith('./dist/clients/') && !serverEntries.includes(name)))
  .map(([, path]) => path.replace('./dist/', '').replace(/\.js$/, '.ts'));

/** By the version of Safari that brought them. A bundler rewrites none of these. */
const laterFeatures: Readonly<Record<string, readonly RegExp[]>> = {
  '16': [/(?<!shape)\.with\(/, /\.(?:toSorted|toReversed|toSpliced)\(/, /\bAbortSignal\.timeout\(/, /\bSharedWorker\b/],
  '16.4': [
    /\(\?<[!=]/,
    /\.(?:isWellFormed|toWellFormed)\(/,
    /\bArray\.fromAsync\b/,
    /\b(?:De)?[cC]ompressionStream\b/,
    /\bOffscreenCanvas\b/,
    /\bimport\.meta\.resolve\b/,
  ],
  '17': [
    /\bRegExp\(.*, "[a-z]*v[a-z]*"\)/,
    /\.(?:union|intersection|difference|symmetricDifference|isSubsetOf|isSupersetOf|isDisjointFrom)\(/,
    /\bURL\.canParse\b/,
    /\bResponse\.json\(/,
    /\bstorage\.estimate\(/,
  ],
  '17.4': [
    /\b(?:Object|Map)\.groupBy\b/,
    /\bPromise\.withResolvers\b/,
    /\bAbortSignal\.any\(/,
    /\.transferToFixedLength\(/,
  ],
  '18 or later': [
    /\bURL\.parse\b/,
    /\b(?:Promise\.try|RegExp\.escape|Error\.isError|Math\.sumPrecise|Iterator\.from|Float16Array|Temporal)\b/,
    /\bUint8Array\.from(?:Base64|Hex)\(/,
    /\.(?:toBase64|toHex|bytes)\(\)/,
    /\.(?:keys|values|entries)\(\)\.(?:map|filter|flatMap|take|drop|reduce|forEach|some|every|find|toArray)\(/,
    /\bSymbol\.(?:dispose|asyncDispose)\b/,
    /\b(?:Async)?DisposableStack\b/,
    /\brequestIdleCallback\b/,
  ],
};

/** The code looks whether these exist before it uses them. */
const guardedUses = [
  /typeof (?:AbortSignal\.\w+|OffscreenCanvas) ===/,
  /const canvas = new OffscreenCanvas\(/,
  /URL\.canParse\?\./,
  // In @noble/hashes and @noble/ciphers.
  /return bytes\.toHex\(\);/,
];

let scripts: readonly string[];
/** The paths of our own modules that devices load. */
let modules: readonly string[];

beforeAll(async () => {
  const { outputFiles, metafile } = await build({
    entryPoints,
    absWorkingDir: root,
    outdir: 'page',
    bundle: true,
    splitting: true,
    format: 'esm',
    external: Object.keys(packageFile.peerDependenciesMeta),
    write: false,
    metafile: true,
  });
  scripts = outputFiles.map(({ text }) => text);
  modules = Object.keys(metafile.inputs).filter((path) => path.endsWith('.ts') && !path.includes('node_modules'));
});

// Safari has had `\p{…}` since version 11.1. esbuild asks for more, because later versions know more scripts.
const supported = { 'regexp-unicode-property-escapes': true };

const printedFor = async (target: string, script: string) =>
  (await transform(script, { target, supported, minifyWhitespace: true, legalComments: 'none' })).code;

it('has no syntax that a bundler would have to rewrite for Safari 15.4', async () => {
  expect(scripts.length).toBeGreaterThan(entryPoints.length);
  // The package has whole modules, and Metro keeps what a device does not use of them.
  const sources = await Promise.all(modules.map((path) => readFile(join(root, path), 'utf8')));
  const compiled = await Promise.all(sources.map((source) => transform(source, { loader: 'ts' })));
  for (const script of [...scripts, ...compiled.map(({ code }) => code)]) {
    const rewritten = (await printedFor('safari15.4', script)).split(';');
    const original = new Set((await printedFor('esnext', script)).split(';'));
    expect(rewritten.filter((statement) => !original.has(statement)).slice(0, 3)).toEqual([]);
  }
});

it.each(Object.entries(laterFeatures))('uses no built-in and no regular expression of Safari %s', (_, features) => {
  const lines = scripts.flatMap((script) => script.split('\n')).filter((line) => !/^\s*(?:\/\/|\/?\*)/.test(line));

  const uses = lines.filter((line) => features.some((feature) => feature.test(line)));

  expect(uses.filter((line) => !guardedUses.some((use) => use.test(line)))).toEqual([]);
});

it('uses no built-in that is newer than ES2023, as the compiler sees it', async () => {
  const folder = await mkdtemp(join(root, 'test/clients/.guide-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // The declarations of a library could bring newer built-ins along, and this file would then pass too.
  await writeFile(join(folder, 'newer.ts'), 'new Map().getOrInsert(1, 2);\n[1].values().map(String);');
  const compilerOptions = { lib: ['ES2023', 'DOM'], declaration: false };
  const files = ['newer.ts', ...modules.map((path) => join(root, path))];
  const project = { extends: join(root, 'tsconfig.json'), compilerOptions, files, include: [] };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(project));

  const errors = (await compilerErrors(root, ['-p', folder])).split('\n');

  expect(errors.filter((line) => line.includes('/newer.ts('))).toHaveLength(2);
  // The other errors are in modules of the server, from which devices import only types.
  expect(errors.filter((line) => modules.includes(line.split('(')[0] ?? ''))).toEqual([]);
});
