/** The writes that the server has refused for good. The app is shown each until it dismisses it. */
import { type GraphQLAnswerError, RequestError } from './request-error.ts';
import type { RefusedRow, RefusedWrite, Status } from './status.ts';

/** A refused write as plain data. */
export interface Refusal<Row> extends Pick<RefusedWrite<Row>, 'id' | 'collection' | 'rows'> {
  readonly errors: readonly GraphQLAnswerError[];
}

interface PushedState {
  readonly _id: string;
  readonly _deleted?: boolean;
}

/**
 * The details of the error that says that a document is erased. The server may add that error to a refusal for another
 * reason.
 */
export const erasureIn = (errors: readonly GraphQLAnswerError[] = []): GraphQLAnswerError['extensions'] =>
  errors.filter(({ extensions }) => extensions?.erased).pop()?.extensions;

/** Whether the server has refused a write because this document is erased. */
export const isErasedIn = (errors: readonly GraphQLAnswerError[], id: string): boolean =>
  errors.some(({ message, extensions }) => extensions?.erased && message.includes(`document ${JSON.stringify(id)}`));

/** A pushed row of an erased document keeps only its id. */
export function unlessErased<Row extends { readonly newDocumentState: PushedState }>(
  row: Row,
  { errors }: RequestError,
) {
  const { _id } = row.newDocumentState;
  return isErasedIn(errors, _id) ? { assumedMasterState: { _id }, newDocumentState: { _id } } : row;
}

export function refusedRowsOf<Row>(
  rows: readonly {
    readonly assumedMasterState?: PushedState | null | undefined;
    readonly newDocumentState: PushedState;
  }[],
): readonly RefusedRow<Row>[] {
  // These are the fields of a document of the collection whose type is Row.
  const rowOf = ({ _deleted, ...row }: PushedState) => (_deleted ? undefined : (row as Row));
  return rows.map(({ assumedMasterState: before, newDocumentState: after }) => ({
    _id: after._id,
    before: before ? rowOf(before) : undefined,
    after: rowOf(after),
  }));
}

export class RefusedWrites<Row> {
  readonly #status: Status<Row>;
  readonly #forget: (id: string) => Promise<unknown>;
  #shown = new Map<string, RefusedWrite<Row>>();

  /** @param forget removes a refusal from the storage */
  constructor(status: Status<Row>, forget: (id: string) => Promise<unknown>) {
    this.#status = status;
    this.#forget = forget;
  }

  /** An entry that stays is the same object. */
  replace(refusals: readonly Refusal<Row>[]): void {
    this.#shown = new Map(refusals.map((one) => [one.id, this.#shown.get(one.id) ?? this.#entryOf(one)]));
    this.#publish();
  }

  #entryOf({ id, collection, rows, errors }: Refusal<Row>): RefusedWrite<Row> {
    const dismiss = async () => {
      await this.#forget(id);
      this.#shown.delete(id);
      this.#publish();
    };
    return { id, collection, rows, error: new RequestError(errors), dismiss };
  }

  #publish(): void {
    this.#status.set({ refused: [...this.#shown.values()] });
  }
}
