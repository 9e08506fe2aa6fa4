/** Checks of the source code itself. Each failure names the fault and the remedy. */
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join, posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import packageFile from '../package.json' with { type: 'json' };
import buildFile from '../tsconfig.build.json' with { type: 'json' };
import { circle, circlesIn, folderOf, isGivenTime, keptTo, timeChanceAndIo, whyNot } from './tidy/folders.ts';
import {
  commentsOf,
  filesNamedIn,
  importsOf,
  isCode,
  isTest,
  projectFiles,
  root,
  type SourceFile,
  testNamesIn,
  withoutComments,
} from './tidy/source-files.ts';

const files = projectFiles();
const code = files.filter(isCode);
const tests = code.filter(isTest);
const product = code.filter((file) => !isTest(file));
const isBeside = ({ path }: { readonly path: string }): boolean =>
  /^(bench|examples|create-tideline|docs\/manual)\//.test(path);
const byPath = new Map(files.map((file) => [file.path, file]));
const documents = files.filter(({ path }) => /^(docs\/.*|README|CHANGELOG|CONTRIBUTING|SECURITY)\.md$/.test(path));

describe('folders', () => {
  it('import only from earlier folders', () => {
    const faults = product.flatMap((file) => {
      const own = folderOf(file.path);
      if (own === undefined) return [];
      return importsOf(file)
        .files.filter((path) => byPath.has(path))
        .flatMap((path) => {
          const other = folderOf(path);
          const why = other === undefined ? 'it is in no listed folder' : whyNot(own, other);
          return why === undefined
            ? []
            : [`${file.path} imports ${path}: ${why}. Move what it needs down, or hand it in`];
        });
    });
    expect(faults).toEqual([]);
  });

  it('have no circle of imports, including types, except for the nodes of documents', () => {
    // An app's resolvers take their types from the definitions that import them, as the manual shows.
    const files = product.filter(({ path }) => path !== 'create-tideline/template/resolvers.ts');
    const imports = new Map(files.map((file) => [file.path, importsOf(file).files.filter((path) => byPath.has(path))]));
    expect(circlesIn(imports)).toEqual([circle]);
  });

  it('import only the packages that they may use', () => {
    const faults = product.flatMap((file) => {
      // Benches compare other libraries with ours, and examples are clients.
      if (isBeside(file)) return [];
      const own = folderOf(file.path);
      return importsOf(file)
        .packages.filter(
          (name) =>
            !(own?.packages?.includes(name) ?? true) ||
            !(keptTo[name] ?? ['']).some((place) => file.path.startsWith(place)),
        )
        .map((name) => `${file.path} imports ${name}: put a port in between, or let the rim hand in what it does`);
    });
    expect(faults).toEqual([]);
  });

  it('receive time, randomness and I/O as arguments in the replica and the transfer, except in adapters', () => {
    const given = product.filter(({ path }) => isGivenTime(path));
    const faults = given.flatMap((file) => {
      const found = timeChanceAndIo.exec(withoutComments(file));
      return found === null ? [] : [`${file.path} uses ${found[0]}: take it as an argument (replica/options.ts)`];
    });
    expect(faults).toEqual([]);
  });

  it('leave it to one scheduler when long work pauses', () => {
    const nextTurn = /\bsetImmediate\b|\bafter\(0,|\bpause\(\w+, 0\)|\bnew Turns\(/;
    const makers = ['replica/environment/turns.ts', 'replica/store/machine.ts'];
    const faults = product.flatMap((file) => {
      const found = isBeside(file) || makers.includes(file.path) ? null : nextTurn.exec(withoutComments(file));
      return found === null ? [] : [`${file.path} uses ${found[0]}: yield, and let the replica's Turns pause`];
    });
    expect(faults).toEqual([]);
  });

  it('contain every file of the product', () => {
    const loose = product
      .filter(({ path }) => path.includes('/') && !isBeside({ path }) && folderOf(path) === undefined)
      .map(({ path }) => `${path} is in no listed folder: add its folder to test/tidy/folders.ts`);
    expect(loose).toEqual([]);
  });
});

describe('files', () => {
  it('are all reached: those of the product from its entry points, those of tests from a test', () => {
    const commands = Object.values(packageFile.scripts).join(' ');
    const published = [packageFile.exports, packageFile.browser, packageFile.bin]
      .flatMap(Object.values<string>)
      .map((path) => path.replace(/^(?:\.\/)?dist\/(.*)\.js$/, '$1.ts'));
    const entries = product.filter(
      ({ path }) =>
        [...published, 'server/main.ts', 'cli/dev/server-main.ts', 'collections.ts', 'vitest.config.ts'].includes(
          path,
        ) ||
        isBeside({ path }) ||
        commands.includes(path) ||
        byPath.get('.ci/run')?.text.includes(path),
    );
    const ofProduct = reachedFrom(entries);
    const started = tests.filter(
      ({ path }) => path.endsWith('.test.ts') || published.includes(path) || commands.includes(path),
    );
    // Next.js finds these files by their names.
    const ofNext = [...byPath.values()].filter(({ path }) =>
      /\/next\/site\/(next\.config|.*\/(page|route))\.jsx?$/.test(path),
    );
    const ofTests = reachedFrom([...started, ...ofNext, ...entries]);
    const dead = [
      ...product.filter(({ path }) => !ofProduct.has(path)).map(({ path }) => path),
      ...tests.filter(({ path }) => !ofTests.has(path)).map(({ path }) => path),
    ].map((path) => `nothing that runs uses ${path}: use it, or delete it`);
    expect(dead).toEqual([]);
  });

  it('of the product have comments of at most 120 columns, which the formatter does not wrap', () => {
    const faults = product
      .filter((file) => !isBeside(file))
      .flatMap(({ path, text }) =>
        text
          .split('\n')
          .flatMap((line, index) =>
            line.length > 120 && /^\s*(?:\/\*|\*|\/\/)/.test(line) ? [`${path}:${index + 1}: wrap this comment`] : [],
          ),
      );
    expect(faults).toEqual([]);
  });

  // The compiler turns a public static field into a static block. One such block fails a whole React Native build.
  it('of the product have no static blocks, which the Babel preset of React Native cannot compile', () => {
    const staticBlock = /^ *(?:(?:public|protected|private) )?static (?:\{|(?:override )?(?:readonly )?\w+ *[=:])/m;
    const faults = product.flatMap((file) => {
      const found = isBeside(file) ? null : staticBlock.exec(withoutComments(file));
      return found === null ? [] : [`${file.path} has "${found[0].trim()}": use a static method or a #private field`];
    });
    expect(faults).toEqual([]);
  });

  it('do not silence the compiler or the linter', () => {
    const silencer = /@ts-(?:ignore|expect-error|nocheck)|biome-ignore|\bas unknown as\b|\bas any\b|\bas never\b/;
    // A test of types shows with @ts-expect-error that a mistake is an error in the editor.
    const exempt = [
      'test/tidy.test.ts',
      'test/definitions/rule-types.test.ts',
      'test/definitions/row-types.test.ts',
      'test/definitions/extension-types.test.ts',
    ];
    const faults = code
      .filter(({ path }) => !exempt.includes(path))
      .flatMap(({ path, text }) =>
        text.split('\n').flatMap((line, index) => {
          const found = silencer.exec(line);
          return found === null ? [] : [`${path}:${index + 1} has "${found[0]}": narrow the type with a guard instead`];
        }),
      );
    expect(faults).toEqual([]);
  });

  it('of tests run every test that they contain', () => {
    const skipping = /\b(?:it|test|describe)\.(?:skip|only|todo|skipIf|runIf|fails)\b/;
    const faults = tests
      .filter(({ path }) => path !== 'test/tidy.test.ts' && path !== 'test/suites/platforms.ts')
      .filter(({ text }) => skipping.test(text))
      .map(({ path }) => `${path} leaves tests out: make them pass, or delete them`);
    expect(faults).toEqual([]);
  });

  it.each([
    [/(?<!\.not)\.toThrow(?:Error)?\(\)/, 'accepts any error: name its code, class or message'],
    [/\bvi\.wait(?:For|Until)\(/, 'gives up after a second, which a busy machine may need: use expect.poll'],
  ])('of tests have no %s', (pattern, remedy) => {
    expect(tests.filter(({ text }) => pattern.test(text)).map(({ path }) => `${path} ${remedy}`)).toEqual([]);
  });
});

describe('numbered rules', () => {
  const rule = /^[\s>]*(?:[-*|]\s*)?(?:#+\s+)?\*{0,2}([A-Z]\d{1,3})(?:\*{0,2}\.|\.?\*\*|:|\s*\|)/gm;
  const statements = documents.flatMap((file) => ruleNumbers(rule, file.text, file));
  const stated = new Map(statements.map(({ number, path }) => [number, path]));
  const numbersIn = (texts: readonly string[]) => new Set(texts.flatMap((text) => text.match(/\b[A-Z]\d+\b/g) ?? []));

  it('are stated once each', () => {
    const twice = statements
      .filter(({ number }, index) => statements.findIndex((other) => other.number === number) !== index)
      .map(({ number, path }) => `${path} states ${number}, which is stated already: give it a number of its own`);
    expect(twice).toEqual([]);
  });

  it('of the documents are in the code, and in the name of a test', () => {
    const inComments = numbersIn(product.flatMap((file) => commentsOf(file).map(({ text }) => text)));
    const inTestNames = numbersIn(tests.flatMap(testNamesIn));
    const faults = [...stated].flatMap(([number, path]) => [
      ...(inComments.has(number)
        ? []
        : [`${number} of ${path} stands in no comment of the code: name it where it is kept`]),
      ...(inTestNames.has(number)
        ? []
        : [`${number} of ${path} stands in no test's name: write the test that shows it`]),
    ]);
    expect(faults).toEqual([]);
  });

  it('of the code and the tests are in a document', () => {
    const begins = /^[\s/*-]*([A-Z]\d{1,3})[.:]\s/gm;
    // A mention anywhere counts too, so that no reference outlives its rule.
    const letters = new Set([...stated.keys()].map((number) => number[0]));
    const mentions = (text: string, file: SourceFile) =>
      ruleNumbers(/(?<=^|[\s(])([A-Z][1-9]\d{0,2})\b/g, text, file).filter(({ number }) => letters.has(number[0]));
    const used = [
      ...code.flatMap((file) => commentsOf(file).flatMap(({ text }) => mentions(text, file))),
      ...tests.flatMap((file) => testNamesIn(file).flatMap((name) => mentions(name, file))),
      ...product.flatMap((file) => commentsOf(file).flatMap(({ text }) => ruleNumbers(begins, text, file))),
      ...tests.flatMap((file) => testNamesIn(file).flatMap((name) => ruleNumbers(/^([A-Z]\d{1,3}):/g, name, file))),
    ];
    const faults = used
      // V8 is the engine of Node.
      .filter(({ number }) => number !== 'V8' && !stated.has(number))
      .map(({ number, path }) => `${number} in ${path} is in no document: state the rule in docs/, or drop the number`);
    expect(faults).toEqual([]);
  });
});

describe('packages', () => {
  /** The packages and versions that each package.json lists, by its folder; '' is the root. */
  const listed = new Map(
    files
      .filter(({ path }) => /(^|\/)package\.json$/.test(path))
      .map(({ path, text }) => [path.slice(0, -'package.json'.length), dependenciesIn(text)]),
  );
  // Examples without a package.json, and the adapters, use the packages of test/clients: scripts/require-packages.js.
  const packagePathOf = (path: string) =>
    /^bench\/(cookies|dev)\//.test(path) ||
    (/^(examples|clients|server\/better-auth)\//.test(path) &&
      ![...listed.keys()].some((folder) => folder !== '' && path.startsWith(folder)))
      ? 'test/clients/'
      : path;

  it('are listed in a package.json beside or above the file that imports them', () => {
    // This test has the source of an app as a text, and installs that app's packages.
    const importers = code.filter(({ path }) => path !== 'test/package/graphql-16.test.ts');
    const faults = importers.flatMap((file) => {
      const inReach = [...listed].filter(([folder]) => packagePathOf(file.path).startsWith(folder));
      return importsOf(file)
        .packages.filter((name) => !isBuiltin(name) && name !== packageFile.name)
        .filter((name) => !inReach.some(([, versions]) => versions.has(name)))
        .map((name) => `${file.path} imports ${name}, which no package.json beside or above lists: add it to one`);
    });
    expect(faults).toEqual([]);
  });

  it('include zod, which the bundle of the server cuts down only if no file imports all of it', () => {
    const whole = product.filter((file) => !isBeside(file) && /import \{.*\bz\b.*\} from 'zod'/.test(file.text));
    expect(whole.map(({ path }) => `${path}: write import * as z from 'zod'`)).toEqual([]);
  });

  it('that users do not install are imported only by the files that the build bundles', () => {
    const importers = product
      .filter(({ path }) => buildFile.include.some((pattern) => path.startsWith(pattern.replace('**/*.ts', ''))))
      .filter((file) => importsOf(file).packages.some((name) => name !== 'zod' && name in packageFile.devDependencies));
    expect(importers.map(({ path }) => path).sort(), 'import the package through one of these').toEqual([
      'cli/formats/workbook/xlsx-libraries.ts',
      'server/graphiql/assets.ts',
      'server/telemetry/tracing/sdk.ts',
      'uploads/blobs/s3.ts',
      'uploads/http/tus.ts',
    ]);
  });

  it('have one version wherever they are listed, and graphql has one copy', () => {
    const ofRoot = listed.get('') ?? new Map<string, string>();
    const faults = [...listed]
      .filter(([folder]) => folder !== '' && !/^(examples|create-tideline)\//.test(folder))
      .flatMap(([folder, versions]) =>
        [...versions]
          .filter(([name]) => ofRoot.has(name))
          .filter(
            ([name, version]) => !version.startsWith('file:') && (name === 'graphql' || version !== ofRoot.get(name)),
          )
          .map(([name]) => `${folder}package.json has another ${name} than package.json: give both the same version`),
      );
    expect(faults).toEqual([]);
  });
});

describe('documents', () => {
  // The manual also speaks of the files and commands of a generated app.
  const templates = ['create-tideline/template/', 'create-tideline/template-next/'];

  it('link only to existing files', () => {
    const faults = documents.flatMap(({ path, text }) =>
      [...text.matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g)]
        .map((match) => match[1] ?? '')
        .filter((link) => !/^[a-z]+:/.test(link) && !existsSync(join(root, dirname(path), link)))
        .map((link) => `${path} links to ${link}, which is not there: correct the link`),
    );
    expect(faults).toEqual([]);
  });

  it('name only existing files of this project', () => {
    const faults = documents.flatMap(({ path, text }) =>
      [...text.matchAll(/`([a-z][\w-]*\/[\w./-]+\.(?:ts|js|sh|md|lua|svg))`/g)]
        .map((match) => posix.normalize(match[1] ?? ''))
        .filter((name) => !['', 'replica/', ...templates].some((folder) => byPath.has(`${folder}${name}`)))
        .map((name) => `${path} names ${name}, which is not there: correct the path`),
    );
    expect(faults).toEqual([]);
  });

  it('name only existing commands of package.json', () => {
    const ofTemplates = templates.map((folder) => JSON.parse(byPath.get(`${folder}package.json`)?.text ?? ''));
    const commands = new Set([packageFile, ...ofTemplates].flatMap(({ scripts }) => Object.keys(scripts)));
    // Notes of a release name the commands that it had.
    const present = documents.filter(({ path }) => path !== 'CHANGELOG.md');
    const faults = present.flatMap(({ path, text }) =>
      [...text.matchAll(/\bnpm (?:run (?:--silent |-s )?([\w:-]+)|(start|test)\b)/g)]
        .map((match) => match[1] ?? match[2] ?? '')
        .filter((name) => !commands.has(name))
        .map((name) => `${path} names npm run ${name}, which package.json has not: correct one of the two`),
    );
    expect(faults).toEqual([]);
  });
});

function reachedFrom(entries: readonly SourceFile[]): ReadonlySet<string> {
  const known = new Set(code.map(({ path }) => path));
  const reached = new Set<string>();
  const waiting = [...entries];
  for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
    if (reached.has(file.path)) continue;
    reached.add(file.path);
    for (const path of filesNamedIn(file, known)) {
      const next = byPath.get(path);
      if (next !== undefined) waiting.push(next);
    }
  }
  return reached;
}

function dependenciesIn(packageText: string): ReadonlyMap<string, string> {
  const listed: Readonly<Record<string, Readonly<Record<string, string>> | undefined>> = JSON.parse(packageText);
  const {
    dependencies,
    devDependencies,
    optionalDependencies,
    peerDependencies = {},
    peerDependenciesMeta = {},
  } = listed;
  // npm installs the other peers, too.
  const peers = Object.entries(peerDependencies).filter(([name]) => !(name in peerDependenciesMeta));
  return new Map([...Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies }), ...peers]);
}

function ruleNumbers(pattern: RegExp, text: string, { path }: SourceFile) {
  return [...text.matchAll(pattern)].map((match) => ({ number: match[1] ?? '', path }));
}
