/** Prints the documents that an import rejects. One cause fills no screen, however many lines have it. */

import { commandLimits } from '../../common/limits/commands.ts';
import { printable } from '../../common/printable.ts';
import { quoted } from '../client/notation.ts';
import { count } from '../client/progress.ts';
import type { Rejection } from './batcher.ts';

/** What differs between messages with the same cause: quoted texts and numbers. */
const particulars = /"(?:[^"\\]|\\.)*"|\d+/g;

export class Rejections {
  readonly #unit: string;
  readonly #isVerbose: boolean;
  readonly #say: (line: string) => void;
  readonly #printedByCause = new Map<string, number>();
  #printed = 0;
  #unprinted = 0;

  constructor(unit: string, isVerbose: boolean, say: (line: string) => void) {
    this.#unit = unit;
    this.#isVerbose = isVerbose;
    this.#say = say;
  }

  add({ number, id, code, message, flag }: Rejection): void {
    if (
      this.#isVerbose ||
      this.#takesPlace(
        flag ?? message.replace(particulars, ''),
        flag === undefined ? commandLimits.rejectionsPerCause : 1,
      )
    ) {
      this.#say(
        `rejected: ${this.#unit} ${number}${id === undefined ? '' : `, _id ${quoted(id)}`}: ${code}: ${printable(message)}`,
      );
    } else this.#unprinted += 1;
  }

  #takesPlace(cause: string, places: number): boolean {
    const taken = this.#printedByCause.get(cause) ?? 0;
    if (taken === places || this.#printed === commandLimits.rejectionsPrinted) return false;
    this.#printedByCause.set(cause, taken + 1);
    this.#printed += 1;
    return true;
  }

  [Symbol.dispose](): void {
    if (this.#unprinted > 0) this.#say(`${count(this.#unprinted)} more are rejected: --verbose lists each`);
  }
}
