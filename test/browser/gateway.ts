/** A real nginx that refuses WebSockets and limits the rate. All else is as by default, so it buffers both ways. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startNginx } from '../guide/nginx.ts';
import { temporaryFolder } from '../replica/replicas.ts';

export interface Gateway extends AsyncDisposable {
  readonly port: number;
  readonly url: string;
  /** The requests to the API that have ended, by the log. */
  answers(): Promise<readonly LoggedAnswer[]>;
}

export interface LoggedAnswer {
  readonly path: string;
  readonly status: string;
  readonly upgrade: string;
  readonly bytes: number;
}

/** @param replicas take turns @param built the folder of a page to serve */
export async function startGateway(
  replicas: readonly { readonly url: string }[],
  bytesPerSecond: number,
  built?: string,
): Promise<Gateway> {
  const folder = await temporaryFolder();
  const log = join(folder.path, 'access.log');
  const nginx = await startNginx(
    folder.path,
    `log_format answers '{"path":"$uri","status":"$status","upgrade":"$http_upgrade","bytes":$bytes_sent}';
    types { text/html html; text/javascript js; text/css css; }
    upstream tideline { ${replicas.map(({ url }) => `server ${new URL(url).host};`).join(' ')} }
    server {
      ${built ? `root ${built}; location / { try_files $uri /index.html; }` : ''}
      location ~ ^/(graphql|attachments) {
        if ($http_upgrade) { return 403; }
        access_log ${log} answers;
        limit_rate ${bytesPerSecond};
        proxy_pass http://tideline;
        proxy_set_header Host $http_host;
      }
    }`,
  );
  return {
    port: nginx.port,
    url: `http://127.0.0.1:${nginx.port}`,
    async answers() {
      const lines = (await readFile(log, 'utf8')).split('\n').slice(0, -1);
      return lines.map((line) => JSON.parse(line));
    },
    async [Symbol.asyncDispose]() {
      await nginx[Symbol.asyncDispose]();
      await folder[Symbol.asyncDispose]();
    },
  };
}
