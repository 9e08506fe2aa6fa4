/** Judges what the tills and their sites have shown. It imports nothing of the product: docs/internals/testing.md. */
import type { Fault } from '../model/journal.ts';
import { countBase, firstStock, type Journal, type RowName, type View, type Write } from './journal.ts';

const textOf = ({ change }: Write): string | undefined => ('text' in change ? change.text : undefined);

const nameOf = ({ number, device, change }: Write): string =>
  `write ${number} (${device}: ${change.kind} ${change.row})`;

/** After this refusal, the device cannot tell whether an earlier attempt was committed. */
const isInDoubt = ({ refusal }: Write): boolean => refusal?.code === 'IDEMPOTENCY_EXPIRED';

const mustCount = (write: Write): boolean => write.answeredAt !== undefined && write.refusal === undefined;

const mayCount = (write: Write): boolean => write.refusal === undefined || isInDoubt(write);

/** The user had the text on the screen, or had written it on the same device. */
function mustReplace(later: Write, earlier: Write): boolean {
  const text = textOf(earlier);
  if (text === undefined || !canReplace(later, earlier)) return false;
  return later.device === earlier.device || later.onScreen.includes(text);
}

/** A text may leave the screen again, at a site that lacks it. The user has seen it, but does not see it now. */
function mayReplace(later: Write, earlier: Write): boolean {
  if (mustReplace(later, earlier)) return true;
  return canReplace(later, earlier) && later.everShown.has(textOf(earlier) ?? '');
}

function canReplace(later: Write, earlier: Write): boolean {
  const isLater = later.calledAt > earlier.calledAt && later.change.row === earlier.change.row;
  return isLater && (later.change.kind === 'edit' || later.change.kind === 'remove');
}

/** One view, with the writes that bear on it. */
class Case {
  readonly faults: Fault[] = [];
  readonly #view: View;
  /** The writes that the view may include. A device shows its own until they are refused. */
  readonly #possible: readonly Write[];
  /** The writes that it must include: at rest all, and otherwise the device's own. */
  readonly #due: readonly Write[];

  constructor(view: View, writes: readonly Write[]) {
    const isInScope = ({ shop }: Write) => view.shop === undefined || shop === undefined || shop === view.shop;
    const called = writes.filter((write) => write.calledAt < view.at && isInScope(write));
    const isOwnUnrefused = ({ device, refusal }: Write) => device === view.device && view.at < (refusal?.at ?? 0);
    const isOwnAnswered = ({ device, answeredAt = view.at }: Write) => device === view.device && answeredAt < view.at;
    this.#view = view;
    this.#possible = called.filter((write) => mayCount(write) || isOwnUnrefused(write));
    this.#due = called.filter((write) => mustCount(write) && (view.isAtRest || isOwnAnswered(write)));
    for (const row of new Set([...view.rows.keys(), ...called.map(({ change }) => change.row)])) this.#judgeRow(row);
  }

  #judgeRow(row: RowName): void {
    const isOfRow = ({ change }: Write) => change.row === row;
    const possible = this.#possible.filter(isOfRow);
    const due = this.#due.filter(isOfRow);
    this.#judgeRemovals(row, due);
    this.#judgeShownTexts(row, possible, due);
    this.#judgeMissingTexts(row, possible, due);
    this.#judgeCount(row, possible, due);
    if (row.startsWith('items/')) this.#judgeStock(row, possible, due);
    if (row.startsWith('bookings/')) this.#judgeBooking(row);
  }

  /** An unseen edit at another site leaves a remnant with nothing but its text, so without a shop. */
  #judgeRemovals(row: RowName, due: readonly Write[]): void {
    const removal = due.find(({ change }) => change.kind === 'remove');
    const isWhole = this.#view.rows.get(row)?.shop !== undefined;
    if (removal && isWhole) this.#fault('lost removal', `has ${row} after ${nameOf(removal)}`);
  }

  #judgeShownTexts(row: RowName, possible: readonly Write[], due: readonly Write[]): void {
    const texts = this.#view.rows.get(row)?.texts ?? [];
    const shown = possible.filter((write) => texts.includes(textOf(write) ?? ''));
    if (new Set(texts).size < texts.length) this.#fault('written twice', `has ${texts} in ${row}`);
    else if (shown.length < texts.length) this.#fault('stray text', `has ${texts} in ${row}`);
    for (const earlier of shown) {
      const later = [...shown, ...due].find((write) => mustReplace(write, earlier));
      if (later === undefined) continue;
      const kind = later.device === earlier.device ? 'own text not replaced' : 'seen text not replaced';
      this.#fault(kind, `has ${texts} in ${row}, although ${nameOf(later)} replaces ${textOf(earlier)}`);
    }
  }

  #judgeMissingTexts(row: RowName, possible: readonly Write[], due: readonly Write[]): void {
    const shown = this.#view.rows.get(row);
    const mayBeRemoved = possible.some(({ change }) => change.kind === 'remove');
    const showsRemnants = this.#view.shop === undefined;
    if (shown === undefined && mayBeRemoved && !showsRemnants) return;
    for (const write of due) {
      const text = textOf(write);
      if (text === undefined || shown?.texts.includes(text)) continue;
      if (possible.some((later) => mayReplace(later, write))) continue;
      const kind = this.#view.isAtRest ? 'lost text' : 'own text left the screen';
      this.#fault(kind, `has [${shown?.texts ?? 'no row'}] in ${row}, and nobody has replaced ${nameOf(write)}`);
    }
  }

  #judgeCount(row: RowName, possible: readonly Write[], due: readonly Write[]): void {
    const count = this.#view.rows.get(row)?.count ?? 0;
    let unexplained = count;
    for (const write of possible) {
      if (write.change.kind !== 'count') continue;
      const times = Math.floor(count / write.change.amount) % countBase;
      unexplained -= times * write.change.amount;
      if (times > 1) this.#fault('counted twice', `has ${count} in ${row}, so ${nameOf(write)} twice`);
      if (times === 0 && due.includes(write)) this.#lacks(write);
    }
    if (unexplained !== 0) this.#fault('wrong count', `has ${count} in ${row}, and no write explains ${unexplained}`);
  }

  #judgeStock(row: RowName, possible: readonly Write[], due: readonly Write[]): void {
    const { rows, device } = this.#view;
    const stock = rows.get(row)?.stock;
    let booked = firstStock;
    for (const write of possible) {
      if (write.change.kind !== 'book') continue;
      if (rows.has(write.change.booking)) booked += write.change.amount;
      else if (due.includes(write)) this.#lacks(write);
    }
    if (stock !== booked) this.#fault('wrong stock', `has ${stock} in ${row}, and its bookings leave ${booked}`);
    if (device === undefined && (stock ?? 0) < 0) this.#fault('oversold', `has ${stock} in ${row}`);
  }

  #judgeBooking(row: RowName): void {
    const isWritten = this.#possible.some(({ change }) => change.kind === 'book' && change.booking === row);
    if (!isWritten) this.#fault('stray booking', `has ${row}, which was refused or is of another shop`);
  }

  #lacks(write: Write): void {
    this.#fault(this.#view.isAtRest ? 'lost write' : 'own write left the screen', `lacks ${nameOf(write)}`);
  }

  #fault(kind: string, text: string): void {
    this.faults.push({ kind, text: `${this.#view.reader} ${text}` });
  }
}

/** @returns the least stock that the deciding site can have had for a sale */
function leastStockFor(sale: Write, rivals: readonly Write[], { views }: Journal): number {
  const restedAt = views.findLast(({ isAtRest, at }) => isAtRest && at < sale.calledAt)?.at ?? 0;
  let stock = firstStock;
  for (const write of rivals) {
    if (write.change.kind !== 'book') continue;
    const hasArrived = mustCount(write) && write.calledAt < restedAt;
    if (write.change.amount < 0 || hasArrived) stock += write.change.amount;
  }
  return stock;
}

function hasTrueReason(write: Write, { code, at }: NonNullable<Write['refusal']>, journal: Journal): boolean {
  if (isInDoubt(write)) return write.hasWaitedDays === true;
  const { change } = write;
  const onRow = journal.writes.filter((other) => other !== write && other.change.row === change.row);
  const rivals = onRow.filter((other) => other.calledAt < at && mayCount(other));
  if (change.kind === 'book') {
    const isShort = leastStockFor(write, rivals, journal) + change.amount < 0;
    return code === 'PRECONDITION_FAILED' && isShort;
  }
  if (code === 'DOCUMENT_NOT_FOUND') return rivals.some((other) => other.change.kind === 'remove');
  const isUnseenEdit = (other: Write) => other.change.kind === 'edit' && !mustReplace(write, other);
  return code === 'PRECONDITION_FAILED' && change.kind === 'remove' && rivals.some(isUnseenEdit);
}

function judgeOutcome(write: Write, journal: Journal): readonly Fault[] {
  const { answeredAt, refusal } = write;
  if (answeredAt === undefined) return [{ kind: 'no result', text: `${nameOf(write)} has no result` }];
  if (refusal === undefined || hasTrueReason(write, refusal, journal)) return [];
  return [{ kind: `false ${refusal.code}`, text: `${nameOf(write)} is refused: ${refusal.message}` }];
}

export function judge(journal: Journal): readonly Fault[] {
  return [
    ...journal.writes.flatMap((write) => judgeOutcome(write, journal)),
    ...journal.views.flatMap((view) => new Case(view, journal.writes).faults),
  ];
}
