/** nginx with the blocks of docs/guide/proxies.md and docs/guide/scaling.md. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { program } from '../servers/programs.ts';
import { eventually } from '../servers/wait.ts';
import { blockOf, withAddress } from './pages.ts';

const block = (page: string, tag: string) => blockOf(`docs/guide/${page}`, 'nginx', tag).text;

export const forServer = (url: string): string => withAddress(block('proxies.md', 'proxy'), url);

/** @param ports of the replicas, which take the places of the guide's three @param down the port of one to leave out */
export function forReplicas(ports: readonly number[]): string {
  const left = [...ports];
  const upstream = block('scaling.md', 'replicas').replaceAll(
    /(?<=server )[\d.:]+/g,
    () => `127.0.0.1:${left.shift()}`,
  );
  return `${upstream}\n${forServer('http://tideline')}`;
}

export interface Nginx extends AsyncDisposable {
  readonly port: number;
  /** The end of its error log. */
  errors(): string;
}

/** @param blocks what stands inside `http { … }` */
export async function startNginx(folder: string, blocks: string): Promise<Nginx> {
  const port = await freePort();
  const file = join(folder, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${folder}/${name};`,
  );
  // Started by root, conda-forge's build looks for a group `nobody`, which Debian lacks.
  const user = process.getuid?.() === 0 ? 'user root;' : '';
  const main = `${user} daemon off; pid ${folder}/nginx.pid; worker_processes 2; worker_rlimit_nofile 16384;`;
  const http = ['access_log off;', ...temporary, blocks.replace('server {', `server { listen 127.0.0.1:${port};`)];
  writeFileSync(file, `${main}\nevents { worker_connections 8192; }\nhttp {\n${http.join('\n')}\n}\n`);
  const child = startChild(program('nginx'), ['-e', 'stderr', '-c', file]);
  const serves = () => fetch(`http://127.0.0.1:${port}/health/live`).then(Boolean, () => false);
  const nginx: Nginx = {
    port,
    errors: () => child.lastWords,
    // SIGKILL would leave the workers behind.
    [Symbol.asyncDispose]: () => child.end('SIGTERM'),
  };
  await eventually('nginx serves', serves).catch(async (error: unknown) => {
    await nginx[Symbol.asyncDispose]();
    throw new Error(child.lastWords, { cause: error });
  });
  return nginx;
}
