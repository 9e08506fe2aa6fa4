/** nginx, which serves the files of a folder with the settings that Debian gives it. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Child, startChild } from '../../test/servers/child.ts';
import { freePort } from '../../test/servers/free-port.ts';
import { program } from '../../test/servers/programs.ts';
import { eventually } from '../../test/servers/wait.ts';

export interface Nginx extends AsyncDisposable {
  readonly port: number;
  readonly processId: number;
}

/** @param folder of its own, for its settings and logs @param files the folder that it serves */
export async function startNginx(folder: string, files: string): Promise<Nginx> {
  const port = await freePort();
  const settings = join(folder, 'nginx.conf');
  // One process: its processor time is all that it takes.
  await writeFile(
    settings,
    `daemon off;
master_process off;
pid ${folder}/nginx.pid;
events { worker_connections 768; }
http {
  sendfile on;
  tcp_nopush on;
  default_type application/octet-stream;
  access_log ${folder}/access.log;
  client_body_temp_path ${folder}/body;
  proxy_temp_path ${folder}/proxy;
  fastcgi_temp_path ${folder}/fastcgi;
  uwsgi_temp_path ${folder}/uwsgi;
  scgi_temp_path ${folder}/scgi;
  server { listen 127.0.0.1:${port}; root ${files}; }
}
`,
  );
  const child: Child = startChild(program('nginx'), ['-e', join(folder, 'error.log'), '-c', settings]);
  await eventually('nginx serves', async () => (await fetch(`http://127.0.0.1:${port}/`)).status > 0);
  return { port, processId: child.process.pid ?? 0, [Symbol.asyncDispose]: () => child[Symbol.asyncDispose]() };
}
