/**
 * Fails a test if one of its servers answers with 5xx or logs an error, unless the test has allowed that. Clients
 * recover from many failures, so a test can pass over a broken path. test/suites/before-each-file.ts opens a guard for
 * each file. Outside Vitest there is none, and the functions here do nothing.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { failureChannelName, type ServerFailure } from '../../server/telemetry/failure-channel.ts';

type Allowance = (failure: ServerFailure) => boolean;

let current: FailureGuard | undefined;

/**
 * Allows answers with this status to the paths that begin with `path`. In a test or in `beforeEach`, it holds for that
 * test. Anywhere else, it holds for the file.
 */
export function allowAnswer(status: number, path: string): void {
  current?.allow((failure) => failure.kind === 'answer' && failure.status === status && failure.path.startsWith(path));
}

/** Allows the logged errors whose message, or whose cause's message, contains the text. It holds like `allowAnswer`. */
export function allowLoggedError(text: string): void {
  current?.allow((failure) => failure.kind === 'log' && `${failure.message}: ${failure.cause}`.includes(text));
}

/** Reports an answer that a page in a browser has received, such as one of Next.js. */
export function noteAnswerToPage(status: number, method: string, url: string): void {
  // The tests' proxies answer with these when a server is away. Tideline reports its own 503 itself.
  const isOfGateway = status >= 502 && status <= 504;
  if (status < 500 || isOfGateway) return;
  current?.note({ kind: 'answer', status, method, path: new URL(url).pathname, code: undefined, isServing: true });
}

/** Returns the environment for a child process, with which the servers in it and in its own children are guarded. */
export function guardedEnvironment(environment: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  if (current === undefined) return environment;
  const preload = `--require=${JSON.stringify(current.probe())}`;
  return { ...environment, NODE_OPTIONS: `${environment.NODE_OPTIONS ?? ''} ${preload}`.trim() };
}

export class FailureGuard implements Disposable {
  readonly #outer = current;
  readonly #allowedInFile: Allowance[] = [];
  readonly #allowedInTests: Allowance[] = [];
  readonly #failures: ServerFailure[] = [];
  #runningTests = 0;
  #children: ChildReports | undefined;
  // Only publishFailure writes to this channel.
  readonly #listener = (message: unknown) => current === this && this.note(message as ServerFailure);

  /** It takes the place of an open guard until it is disposed. */
  constructor() {
    current = this;
    subscribe(failureChannelName, this.#listener);
  }

  allow(allowance: Allowance): void {
    (this.#runningTests > 0 ? this.#allowedInTests : this.#allowedInFile).push(allowance);
  }

  note(failure: ServerFailure): void {
    this.#failures.push(failure);
  }

  probe(): string {
    this.#children ??= new ChildReports();
    return this.#children.probe;
  }

  beginTest(): void {
    this.#runningTests += 1;
  }

  /** Concurrent tests share what they allow, because a failure does not say whose server it is from. */
  endTest(): void {
    this.#runningTests -= 1;
    try {
      this.check();
    } finally {
      if (this.#runningTests === 0) this.#allowedInTests.length = 0;
    }
  }

  /** @throws {Error} for the failures since the last check that are not allowed, with the lines that would allow them */
  check(): void {
    const allowances = [isRefusalByDesign, ...this.#allowedInFile, ...this.#allowedInTests];
    const failures = [...this.#failures.splice(0), ...(this.#children?.take() ?? [])];
    const unexpected = failures.filter((failure) => !allowances.some((allows) => allows(failure)));
    if (unexpected.length > 0) throw new Error(reportOf(unexpected));
  }

  [Symbol.dispose](): void {
    current = this.#outer;
    unsubscribe(failureChannelName, this.#listener);
    this.#children?.[Symbol.dispose]();
  }
}

/** A server that starts or shuts down answers 503, and so does the probe of readiness when the answer is no. */
function isRefusalByDesign(failure: ServerFailure): boolean {
  if (failure.kind !== 'answer' || failure.status !== 503) return false;
  return !failure.isServing || failure.path === '/health/ready';
}

/** A temporary folder with a copy of the probe, and the file to which the probe appends. */
class ChildReports implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'tideline-failures-'));
  readonly #file = join(this.#folder, 'failures.jsonl');
  readonly probe = join(this.#folder, 'probe.cjs');
  #takenLines = 0;

  constructor() {
    copyFileSync(join(import.meta.dirname, 'failure-probe.cjs'), this.probe);
    writeFileSync(this.#file, '');
    // Some tests run their server as another user.
    chmodSync(this.#folder, 0o755);
    chmodSync(this.#file, 0o666);
  }

  take(): ServerFailure[] {
    const lines = readFileSync(this.#file, 'utf8').split('\n').slice(this.#takenLines, -1);
    this.#takenLines += lines.length;
    return lines.map((line) => JSON.parse(line));
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

const shownFailures = 10;

function reportOf(failures: readonly ServerFailure[]): string {
  const distinct = (texts: readonly string[]) => [...new Set(texts)].slice(0, shownFailures);
  return [
    'A server has failed in a way that the test does not allow:',
    ...distinct(failures.map(descriptionOf)).map((text) => `  ${text}`),
    'Fix the fault. Only if the test provokes it on purpose, begin the test with this (test/servers/failure-guard.ts):',
    ...distinct(failures.map(allowanceFor)).map((text) => `  ${text}`),
  ].join('\n');
}

function descriptionOf(failure: ServerFailure): string {
  if (failure.kind === 'answer')
    return `answered ${failure.method} ${failure.path} with ${failure.status} ${failure.code ?? ''}`.trim();
  return failure.cause === undefined ? `logged ${failure.message}` : `logged ${failure.message}: ${failure.cause}`;
}

const quotedCharacters = 70;

function allowanceFor(failure: ServerFailure): string {
  if (failure.kind === 'answer') return `allowAnswer(${failure.status}, '/${failure.path.split('/')[1] ?? ''}');`;
  // Such a message stands for any fault, so only its cause is narrow enough.
  const isGeneral = failure.message.endsWith('unexpectedly');
  const text = (isGeneral && failure.cause) || failure.message;
  return `allowLoggedError(${JSON.stringify(text.slice(0, quotedCharacters))});`;
}
