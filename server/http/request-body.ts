/** Reads the body of a request, within limits. */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { PayloadTooLargeError, ServerBusyError } from '../../common/errors.ts';
import { withoutByteOrderMark } from '../../common/http/byte-order-mark.ts';
import { askForBody, isBodyHeldBack } from '../../common/http/expectation.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { checkIntegers, hasManyDigits, jsonProblem, keepDigits } from '../../replica/values/json-text.ts';
import type { HasRoom } from '../../uploads/http/form.ts';
import { requestError } from '../operation/graphql-errors.ts';

/**
 * @throws {PayloadTooLargeError} once the body exceeds httpLimits.requestBytes. The rest is read and discarded for a
 * moment, so that the client gets to read the response; then the connection closes
 * @throws {ServerBusyError} other requests and responses leave no memory for it
 * @throws {GraphQLError} with code BAD_REQUEST: not JSON, too large or too deep; it does not quote the body
 * @throws {BadUserInputError} a double cannot hold one of its integers
 */
export function readJson(request: IncomingMessage, response: ServerResponse, hasRoom: HasRoom): Promise<unknown> {
  const announced = Number(request.headers['content-length'] ?? 0);
  // A request whose response has no socket yet waits behind another, and must not overtake it.
  const mayBeBuffered = announced > 0 && announced <= httpLimits.smallBodyBytes && response.socket !== null;
  if (!mayBeBuffered) return readBytes(request, response, hasRoom).then(parse);
  askForBody(request, response);
  // A small body mostly comes with its head, and Node buffers it before the next microtask: it needs no listeners.
  return Promise.resolve().then(() =>
    request.readableLength === announced && !request.destroyed
      ? parse(takeBuffered(request))
      : readBytes(request, response, hasRoom).then(parse),
  );
}

function takeBuffered(request: IncomingMessage): Buffer {
  const bytes: Buffer = request.read();
  // Node ends a request that somebody has begun to read only if it flows.
  request.resume();
  return bytes;
}

/** Reads any body. @throws {PayloadTooLargeError} @throws {ServerBusyError} @throws {GraphQLError} it ended early */
export function readBytes(request: IncomingMessage, response: ServerResponse, hasRoom: HasRoom): Promise<Buffer> {
  const announced = Number(request.headers['content-length'] ?? 0);
  if (announced > httpLimits.requestBytes) return refuse(request, response, announced);
  askForBody(request, response);
  return readUpTo(request, httpLimits.requestBytes, hasRoom).then(
    (bytes) => bytes ?? refuse(request, response, announced),
    (error: unknown) => {
      if (error instanceof ServerBusyError) response.setHeader('Connection', 'close');
      throw error;
    },
  );
}

async function refuse(request: IncomingMessage, response: ServerResponse, announced: number): Promise<never> {
  response.setHeader('Connection', 'close');
  if (!isBodyHeldBack(request)) await discard(request);
  throw new PayloadTooLargeError('the request', announced > 0 ? announced : undefined, httpLimits.requestBytes);
}

function parse(bytes: Buffer): unknown {
  if (!isUtf8(bytes)) throw requestError('the body is not valid UTF-8', 'BAD_REQUEST');
  const text = withoutByteOrderMark(bytes.toString());
  const problem = jsonProblem(text);
  if (problem !== undefined) throw requestError(problem, 'BAD_REQUEST');
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch {
    throw requestError('the body is not valid JSON', 'BAD_REQUEST');
  }
  if (!hasManyDigits(text)) return body;
  checkIntegers(text, '', ['variables']);
  return keepDigits(body, text);
}

/**
 * @returns undefined once the body exceeds the maximum; the rest is not read. Uses listeners, which cost half of what
 * iteration does for a small body. They stay after the end, as removing them would cost as much as adding them.
 */
function readUpTo(request: IncomingMessage, maximumBytes: number, hasRoom: HasRoom): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let received = 0;
    let isSettled = false;
    request.on('data', (chunk: Buffer) => {
      if (isSettled) return;
      received += chunk.length;
      chunks.push(chunk);
      if (received <= httpLimits.smallBodyBytes) return;
      if (received <= maximumBytes) {
        if (hasRoom(received)) return;
        isSettled = true;
        chunks.length = 0;
        reject(new ServerBusyError());
        return;
      }
      isSettled = true;
      chunks.length = 0;
      resolve(undefined);
    });
    request.on('end', () => {
      if (isSettled) return;
      isSettled = true;
      resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    });
    // Needed for a client that disconnects midway: Node reports that as an error only to 'error' listeners.
    request.on('close', () => {
      if (isSettled) return;
      isSettled = true;
      reject(requestError('the body ended too early', 'BAD_REQUEST'));
    });
  });
}

function discard(request: IncomingMessage): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, attachmentLimits.uploadDrainMilliseconds);
    for (const event of ['end', 'close'] as const) {
      request.once(event, () => {
        clearTimeout(timer);
        resolve();
      });
    }
    request.resume();
  });
}
