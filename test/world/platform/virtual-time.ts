/** Runs a scheduler's events whenever Node has nothing else to do, so a test can simply await the product. */
import { Scheduler } from '../../simulation/scheduler.ts';

/** Node's names for work that ends by itself. Such work takes no virtual time. */
const pendingWork: ReadonlySet<string> = new Set(['Immediate', 'FSReqCallback', 'FSReqPromise', 'CloseReq']);

const isNodeBusy = (): boolean => process.getActiveResourcesInfo().some((name) => pendingWork.has(name));

export class VirtualTime {
  readonly scheduler = new Scheduler(() => {});
  #holds = 0;
  #isStopped = false;
  #nextTurn: NodeJS.Immediate | undefined;

  constructor() {
    this.#resume();
  }

  pass(milliseconds: number): Promise<void> {
    return new Promise((passed) => this.scheduler.after(milliseconds, passed));
  }

  /** Time stands still during real work. Results arrive in the order of the calls, whichever work ends first. */
  async outside<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = work();
    const turn = this.pass(0);
    this.#holds += 1;
    await Promise.allSettled([result]);
    this.#holds -= 1;
    this.#resume();
    await turn;
    return await result;
  }

  stop(): void {
    this.#isStopped = true;
  }

  #resume(): void {
    this.#nextTurn ??= setImmediate(this.#turn);
  }

  readonly #turn = (): void => {
    this.#nextTurn = undefined;
    if (this.#isStopped || this.#holds > 0) return;
    const isBusy = isNodeBusy();
    this.#resume();
    if (!isBusy) this.scheduler.runNext();
  };
}
