/**
 * Tracks the transfers that keep failing at one offset, to tell a firewall that blocks certain bytes from a bad
 * network.
 */
import { fileTransferLimits } from '../../common/limits/file-transfers.ts';
import { Blockage } from '../connection/blockage.ts';
import { SilenceError } from '../connection/http.ts';
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import type { FileRoute } from './file-route.ts';
import type { FileTransfer } from './file-types.ts';

const { checkMilliseconds, finishedBytesPerSecond } = fileTransferLimits;

interface Obstacle {
  readonly loaded: number;
  readonly since: number;
  readonly blockage: Blockage;
  readonly ended: AbortController;
  /** Attempts before this time get no controls. */
  checksAt: number;
  /** What to show if the present attempt fails too. */
  error?: RequestError;
}

const noAnswer = (id: string) =>
  new RequestError(
    temporaryErrors('NO_ANSWER', `the transfer of ${id} gets no answer: check the network and its proxies`),
  );

export class Obstacles {
  readonly #route: FileRoute;
  readonly #obstaclesById = new Map<string, Obstacle>();

  constructor(route: FileRoute, signal: AbortSignal) {
    this.#route = route;
    signal.addEventListener('abort', () => {
      for (const id of this.#obstaclesById.keys()) this.forget(id);
    });
  }

  /** Call it before each attempt. */
  sending(id: string): void {
    const obstacle = this.#obstaclesById.get(id);
    if (obstacle === undefined || performance.now() < obstacle.checksAt) return;
    obstacle.checksAt = performance.now() + checkMilliseconds;
    // An open WebSocket keeps the status connected while all requests fail.
    if (this.#route.isConnected) obstacle.error ??= noAnswer(id);
    obstacle.blockage.sending({
      signal: obstacle.ended.signal,
      control: () => this.#route.probe(),
      suspected: (error) => {
        obstacle.error = error;
      },
    });
  }

  forget(id: string): void {
    this.#obstaclesById.get(id)?.ended.abort();
    this.#obstaclesById.delete(id);
  }

  /** @returns the error to show, which is a refusal if the block lasts; undefined in an outage */
  judge({ id, loaded, size }: FileTransfer, error: unknown): RequestError | undefined {
    const last = this.#obstaclesById.get(id);
    const obstacle = last?.loaded === loaded ? last : this.#begin(id, loaded);
    const { blockage, since } = obstacle;
    blockage.failed(error);
    if (error instanceof SilenceError && error.hasStalled) obstacle.checksAt = since;
    const verdict = blockage.verdict();
    if (verdict && performance.now() - since >= (1_000 * size) / finishedBytesPerSecond) {
      this.forget(id);
      return verdict;
    }
    return error instanceof RequestError ? error : obstacle.error;
  }

  #begin(id: string, loaded: number): Obstacle {
    this.forget(id);
    const blockage = new Blockage(() => `the transfer of ${id} through /attachments`);
    const since = performance.now();
    const obstacle = { loaded, since, checksAt: since + checkMilliseconds, blockage, ended: new AbortController() };
    this.#obstaclesById.set(id, obstacle);
    return obstacle;
  }
}
