/** An SMTP server on loopback that keeps plain-text mails, and can hang. It speaks only the core of RFC 5321. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { ignore } from '../../common/ignore.ts';
import { freePort } from './free-port.ts';

export interface Mail {
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly subject: string | undefined;
  readonly text: string;
}

function mailOf(source: string): Mail {
  const header = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(source)?.[1];
  const body = source.slice(source.indexOf('\n\n') + 2);
  const isQuoted = header('Content-Transfer-Encoding') === 'quoted-printable';
  const text = isQuoted ? body.replaceAll('=\n', '').replaceAll('=3D', '=') : body;
  return { from: header('From'), to: header('To'), subject: header('Subject'), text };
}

function converse(socket: Socket, mails: Mail[]): void {
  /** Is defined while the client sends a mail's content. */
  let content: string[] | undefined;
  socket.write('220 ready\r\n');
  createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY }).on('line', (line) => {
    if (content === undefined && line === 'STARTTLS') socket.write('502 not implemented\r\n');
    else if (content === undefined) {
      if (line === 'DATA') content = [];
      socket.write(line === 'DATA' ? '354 go on\r\n' : '250 ok\r\n');
    } else if (line === '.') {
      mails.push(mailOf(content.join('\n')));
      content = undefined;
      socket.write('250 ok\r\n');
    } else content.push(line);
  });
}

export async function startMailService() {
  const port = await freePort();
  const mails: Mail[] = [];
  const hangs: (() => void)[] = [];
  const server = createServer((socket) => {
    socket.on('error', ignore);
    const hang = hangs.shift();
    if (hang) hang();
    else converse(socket, mails);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `smtp://127.0.0.1:${port}`,
    mails,
    /** The next client gets no greeting. Resolves once that client has connected. */
    hangOnce: () => new Promise<void>((resolve) => hangs.push(resolve)),
    async [Symbol.asyncDispose]() {
      await once(server.close(), 'close');
    },
  };
}
