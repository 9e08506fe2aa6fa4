/** Conditional writes as an application makes them: tickets with a number from a sequence, and a unique code. */
import { BadUserInputError } from '../../common/errors.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { ValueObject } from '../../replica/values/value.ts';

const noCounters = () => false;

export class CodeTakenError extends BadUserInputError {}

function required(writer: DocumentWriter, collection: string, id: string): ValueObject | undefined {
  writer.require(collection, id);
  const document = writer.stored(collection, id);
  return document && documentValue(document.state);
}

/** Gives a new ticket the next number of a sequence. */
export const numbering =
  (ticket: string, sequence = 'main') =>
  (writer: DocumentWriter) => {
    const number = Number(required(writer, 'sequences', sequence)?.last ?? 0) + 1;
    writer.upsert('sequences', sequence, { last: number }, 'MERGE', noCounters);
    return writer.upsert('tickets', ticket, { sequence, number }, 'MERGE', noCounters);
  };

/** Gives a ticket a code, and frees its former one. @throws {CodeTakenError} another ticket has it */
export const coding = (ticket: string, code: string) => (writer: DocumentWriter) => {
  const owner = required(writer, 'codes', code)?.ticket;
  if (owner !== undefined && owner !== ticket) throw new CodeTakenError('code', `${code} is taken`);
  const former = required(writer, 'tickets', ticket)?.code;
  if (typeof former === 'string' && former !== code && required(writer, 'codes', former))
    writer.remove('codes', former);
  writer.upsert('codes', code, { ticket }, 'MERGE', noCounters);
  return writer.upsert('tickets', ticket, { code }, 'MERGE', noCounters);
};

export const valuesIn = (reader: DocumentReader, collection: string): ReadonlyMap<string, ValueObject> =>
  new Map(Array.from(reader.all(collection), ({ id, state }) => [id, documentValue(state)]));

/** @returns what is wrong with the tickets that a reader shows: a number or code twice, or a gap */
export function problemOfTickets(reader: DocumentReader): string | undefined {
  const tickets = valuesIn(reader, 'tickets');
  const sequences = valuesIn(reader, 'sequences');
  for (const name of new Set([
    ...sequences.keys(),
    ...[...tickets.values()].flatMap(({ sequence }) => sequence ?? []),
  ])) {
    const numbers = [...tickets.values()]
      .filter(({ sequence }) => sequence === name)
      .map(({ number }) => Number(number));
    numbers.sort((a, b) => a - b);
    const last = sequences.get(String(name))?.last;
    if (numbers.length !== last || numbers.some((number, index) => number !== index + 1))
      return `sequence ${name} is at ${last}, and its tickets have ${numbers}`;
  }
  const codes = [...tickets].flatMap(([id, { code }]) => (code === undefined ? [] : [`${code} ${id}`])).sort();
  const owners = [...valuesIn(reader, 'codes')].map(([code, { ticket }]) => `${code} ${ticket}`).sort();
  return String(codes) === String(owners) ? undefined : `tickets have the codes ${codes}, and the owners are ${owners}`;
}
