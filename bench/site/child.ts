/** Messages between the processes of this benchmark. A question has a number, and its answer has the same number. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

interface Message {
  readonly number: number;
  readonly name: string;
  readonly value: unknown;
}

function isMessage(message: unknown): message is Message {
  return typeof message === 'object' && message !== null && 'number' in message && 'name' in message;
}

/** The functions that answer questions, by the question's name. */
export type Answers = Readonly<Record<string, (value: unknown) => unknown>>;

/** Used in a child process: answers questions until the parent ends. */
export function answerQuestions(answers: Answers): void {
  process.on('message', (message) => {
    if (!isMessage(message)) return;
    const { number, name, value } = message;
    Promise.resolve(answers[name]?.(value)).then(
      (answer) => process.send?.({ number, name, value: answer }),
      (error: unknown) => {
        console.error(error);
        process.exit(1);
      },
    );
  });
  process.on('disconnect', () => process.exit());
}

/** Used in the parent: a child process that answers questions. */
export class Child implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (value: unknown) => void>();
  readonly #ended: Promise<unknown>;
  #asked = 0;

  constructor(child: ChildProcess) {
    this.#child = child;
    this.#ended = once(child, 'exit');
    child.on('message', (message) => {
      if (!isMessage(message)) return;
      this.#waiting.get(message.number)?.(message.value);
      this.#waiting.delete(message.number);
    });
  }

  get processId(): number {
    return this.#child.pid ?? 0;
  }

  ask(name: string, value?: unknown): Promise<unknown> {
    this.#asked += 1;
    const number = this.#asked;
    const answer = new Promise<unknown>((resolve) => this.#waiting.set(number, resolve));
    this.#child.send({ number, name, value });
    return Promise.race([
      answer,
      this.#ended.then(() => {
        throw new Error(`a process ended before it answered ${name}`);
      }),
    ]);
  }

  async askNumber(name: string, value?: unknown): Promise<number> {
    return Number(await this.ask(name, value));
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    this.#child.kill(signal);
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.end('SIGKILL');
  }
}

/** The processor time of this process until now. */
export function cpuMicroseconds(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}
