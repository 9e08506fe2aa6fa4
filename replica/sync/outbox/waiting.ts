/** A transaction of this replica that has not come back in the log, and its stage. */
import { invariant } from '../../../common/invariant.ts';
import type { StagedTransaction } from '../../history/staged.ts';
import type { TableRow } from '../../values/table-row.ts';

/**
 * The stages of a transaction.
 *
 * unsent     the client waits, and the log cannot have it
 * sending    the client waits, and the first append with it is under way
 * uncertain  the client waits, and the log may have it
 * unknown    the client got the answer that the outcome is unknown, and the log may have it
 * journaled  the journal has it, the client has its answer, and readers see it
 * hidden     the journal has it, but something that it saw may be missing here: neither readers nor staging see it
 */
export const stages = ['unsent', 'sending', 'uncertain', 'unknown', 'journaled', 'hidden'] as const;
export type Stage = (typeof stages)[number];

export type StageEvent = 'sent' | 'notTaken' | 'outcomeLost' | 'refused' | 'journaled' | 'shown' | 'hidden';

/**
 * The next stage for each stage, in the order of `stages`. `gone`: the transaction is forgotten. `never`: this cannot
 * happen.
 */
type Row = TableRow<typeof stages, Stage | 'gone' | 'never'>;

/** The compiler refuses a missing cell. */
const stageTable: Readonly<Record<StageEvent, Row>> = {
  sent: ['sending', 'never', 'uncertain', 'unknown', 'journaled', 'hidden'],
  notTaken: ['never', 'unsent', 'uncertain', 'unknown', 'journaled', 'hidden'],
  outcomeLost: ['never', 'uncertain', 'uncertain', 'unknown', 'journaled', 'hidden'],
  refused: ['gone', 'never', 'unknown', 'unknown', 'never', 'never'],
  journaled: ['journaled', 'never', 'journaled', 'journaled', 'never', 'never'],
  shown: ['never', 'never', 'never', 'never', 'never', 'journaled'],
  hidden: ['never', 'never', 'never', 'never', 'hidden', 'hidden'],
};

/** @throws {InvariantError} the event cannot happen in this stage */
export function nextStage(stage: Stage, event: StageEvent): Stage | 'gone' {
  const next = stageTable[event][stages.indexOf(stage)];
  invariant(next !== undefined && next !== 'never', `${event} does not happen to what is ${stage}`);
  return next;
}

/**
 * P41. Whether the log has everything that a transaction saw. `assumed`: as far as we know. `awaited`: an append did
 * not take the transaction, because something is missing. `overdue`: it has waited too long, and enters the log without
 * that.
 */
export type Context = 'assumed' | 'awaited' | 'overdue';

export interface Waiting {
  /** Cut anew for each history that the transaction is sent to. */
  transaction: StagedTransaction;
  stage: Stage;
  context: Context;
  /** Answers the client with a token. Does nothing once the client has an answer. */
  readonly resolve: (token: string) => void;
  readonly reject: (error: Error) => void;
  /** Is called when it has come back, or too late. */
  gone?: () => void;
}

export const isAnswered = ({ stage }: Pick<Waiting, 'stage'>): boolean =>
  stage === 'unknown' || stage === 'journaled' || stage === 'hidden';
