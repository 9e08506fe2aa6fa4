/**
 * Builds an image without a container engine. A folder stands for the file system of each stage, and each absolute
 * path of an instruction is moved into it. Node is the version that FROM names; the shell, its tools and npm are the
 * machine's.
 */
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, realpath, stat } from 'node:fs/promises';
import { basename, join, posix, relative } from 'node:path';
import { nodeBinary, preferringCache, run } from '../installed.ts';
import { commandOf, type Instruction, ignoredBy, instructionsOf, notUnderstood, wordsOf } from './dockerfile.ts';

export interface Image {
  /** The folder that stands for `/`. The other paths are those within the image. */
  readonly root: string;
  readonly environment: Record<string, string>;
  readonly volumes: string[];
  readonly ports: string[];
  workingFolder: string;
  user: 'root' | 'node';
  command: readonly string[];
  healthCheck: readonly string[];
}

/** The user `node` has these numbers in the base image. Only root can become another user. */
export const nodeUser = process.getuid?.() === 0 ? { uid: 1000, gid: 1000 } : undefined;

const flagsOf: Readonly<Record<string, readonly string[]>> = {
  COPY: ['from'],
  HEALTHCHECK: ['interval', 'timeout', 'start-period'],
};

/** The image's variables, with its paths moved into its folder. */
export function environmentOf({ root, environment }: Image): Record<string, string> {
  const moved = Object.entries(environment).map(([name, value]) => [name, value.replace(/^\//, `${root}/`)]);
  return { ...Object.fromEntries(moved), PATH: `${root}/usr/local/bin:${process.env.PATH}` };
}

/** @param context the folder with the Dockerfile @param folder is empty, and gets the stages @returns the last stage */
export async function buildImage(context: string, folder: string): Promise<Image> {
  const isIgnored = ignoredBy(await readFile(join(context, '.dockerignore'), 'utf8'));
  const stages = new Map<string, Image>();

  async function copy(image: Image, { flags: { from }, text }: Instruction): Promise<void> {
    const [target = '', ...sources] = wordsOf(text).toReversed();
    const origin = from === undefined ? context : (stages.get(from) ?? notUnderstood(`--from=${from}`)).root;
    const filter = (path: string) => from !== undefined || !isIgnored(relative(context, path));
    const place = join(image.root, posix.resolve(image.workingFolder, target));
    if (sources.length > 1 && !target.endsWith('/')) throw new Error(`COPY ${text}: the target must end with /`);
    for (const source of sources.map((path) => join(origin, path))) {
      const isIntoFolder = /(^\.|\/)$/.test(target) && !(await stat(source)).isDirectory();
      const options = { recursive: true, verbatimSymlinks: true, filter };
      await cp(source, isIntoFolder ? join(place, basename(source)) : place, options);
    }
  }

  let image: Image | undefined;
  for (const instruction of instructionsOf(await readFile(join(context, 'Dockerfile'), 'utf8'))) {
    const { name, flags, text } = instruction;
    for (const flag of Object.keys(flags)) if (!flagsOf[name]?.includes(flag)) notUnderstood(`${name} --${flag}`);
    if (name === 'FROM') {
      const [, major, stage = `${stages.size}`] =
        /^node:(\d+)-\w+-slim(?: AS (\w+))?$/.exec(text) ?? notUnderstood(text);
      image = await baseImage(join(folder, stage), Number(major));
      stages.set(stage, image);
    } else if (image === undefined) notUnderstood(`${name} before FROM`);
    else if (name === 'COPY') await copy(image, instruction);
    else await apply(image, instruction);
  }
  return image ?? notUnderstood('a file without FROM');
}

async function baseImage(root: string, major: number): Promise<Image> {
  const node = await realpath(nodeBinary(major));
  await cp(node, join(root, 'usr/local/bin/node'));
  // conda-forge's Node finds its libraries beside itself. A link could lead where the image's user may not read.
  if (existsSync(join(node, '../../conda-meta')))
    await cp(join(node, '../../lib'), join(root, 'usr/local/lib'), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (path) => /^lib$|\.(so|dylib)\b/.test(basename(path)),
    });
  for (const path of ['tmp', 'home/node']) await mkdir(join(root, path), { recursive: true });
  const environment = {};
  return { root, environment, volumes: [], ports: [], workingFolder: '/', user: 'root', command: [], healthCheck: [] };
}

async function apply(image: Image, { name, text }: Instruction): Promise<void> {
  if (name === 'RUN' && image.user === 'root') await runStep(image, text);
  else if (name === 'WORKDIR') {
    image.workingFolder = posix.resolve(image.workingFolder, ...wordsOf(text));
    await mkdir(join(image.root, image.workingFolder), { recursive: true });
  } else if (name === 'ENV') {
    for (const word of wordsOf(text)) {
      const [, variable = '', value = ''] = /^(\w+)=(.*)$/.exec(word) ?? notUnderstood(`ENV ${text}`);
      image.environment[variable] = value;
    }
  } else if (name === 'USER' && text === 'node') image.user = text;
  else if (name === 'VOLUME') image.volumes.push(...wordsOf(text));
  else if (name === 'EXPOSE') image.ports.push(...wordsOf(text));
  else if (name === 'CMD') image.command = commandOf(text);
  else if (name === 'HEALTHCHECK' && text.startsWith('CMD ')) image.healthCheck = commandOf(text.slice(4));
  else notUnderstood(`${name} ${text}`);
}

/** A step runs on this machine, so it may use only programs and paths that stay within the stage's folder. */
async function runStep(image: Image, text: string): Promise<void> {
  const isContained = (step: string) => /^\s*(npm (ci|run|prune)|find|ln|install) /.test(step);
  if (!text.split('&&').every(isContained) || /[$`~;|<>]|\.\.|[^\w\s.]\//.test(text)) notUnderstood(`RUN ${text}`);
  const { uid = process.getuid?.(), gid = process.getgid?.() } = nodeUser ?? {};
  const script = text.replaceAll(/(?<=\s)\//g, `${image.root}/`).replace('-o node -g node', `-o ${uid} -g ${gid}`);
  // An engine passes on nothing of its own environment. npm needs the machine's registry and cache, though.
  const forNpm = Object.entries(process.env).filter(([name]) =>
    /^HOME$|_proxy$|_certs$|_(registry|cache)$/i.test(name),
  );
  await preferringCache((preference) =>
    run('sh', ['-c', `umask 022; ${script}`], {
      cwd: join(image.root, image.workingFolder),
      env: { ...Object.fromEntries(forNpm), ...preference, ...environmentOf(image) },
    }),
  );
}
