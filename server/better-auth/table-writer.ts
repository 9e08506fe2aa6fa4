/** Writes the rows of one model. A write counts only if the log has its row as the write found it. */
import { BadUserInputError, NotUniqueError } from '../../common/errors.ts';
import { refersTo } from '../../definitions/reference-paths.ts';
import { keyedPath, namesOf, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { serialsCollection } from '../../replica/values/collections.ts';
import { heldValues, holds } from '../../resolvers/constraints/key-values.ts';
import { RequestMemory } from '../../resolvers/request-memory.ts';
import { definitionOf } from '../../resolvers/typed/collection-named.ts';
import { type MutationTools, toolsOf } from '../../resolvers/typed/resolver-transaction.ts';
import { checkUpsert } from '../../resolvers/typed/writes.ts';
import type { Run } from './database.ts';
import { columnBy, type Model, type Models, restrictionsOn } from './models.ts';
import { linkPerson } from './persons.ts';
import { fieldsOf, type Row, rowOf } from './rows.ts';

export class TableWriter {
  readonly #run: Run;
  readonly #model: Model;
  readonly #models: Models;
  readonly #typed: MutationTools;

  constructor(run: Run, model: Model, models: Models) {
    this.#run = run;
    this.#model = model;
    this.#models = models;
    this.#typed = toolsOf(run.context, run.writer, run.newId, true);
  }

  find(filter: Filter, first?: number): readonly StoredDocument[] {
    return atOnce(this.#run.writer.page({ collection: this.#model.collection, filter, order: [], first })).documents;
  }

  /** @throws {NotUniqueError} the id is taken, which is how Better Auth detects a replay */
  create(row: Row): Row {
    const { writer, newId } = this.#run;
    const context = { ...this.#run.context, reader: writer, memory: new RequestMemory() };
    const id = this.#model.isSerial ? this.#serial(row.id) : (row.id ?? newId());
    const input = { ...fieldsOf(this.#model, row), _id: String(id) };
    const create = checkUpsert(
      definitionOf(context, this.#model.collection),
      input,
      this.#model.key,
      'CREATE',
      context,
    );
    const created = atOnce(create(writer, newId));
    this.#checkUnique(undefined, created);
    return this.#linked(created);
  }

  update(document: StoredDocument, changes: Row): Row {
    const { key } = this.#model;
    // A renewal must work during an outage. It restores no token of a removed session, and what it leaves expires.
    const isRenewal = key === 'session' && changes[columnBy(this.#model, 'key', 'expiresAt').name] !== undefined;
    if (!isRenewal) this.#require(document);
    return this.#set(document, changes);
  }

  increment(document: StoredDocument, steps: Readonly<Record<string, number>>, changes: Row = {}): Row {
    this.#require(document);
    const row = rowOf(this.#model, document);
    const sums = Object.entries(steps).map(([name, step]) => [name, Number(row[name]) + step]);
    return this.#set(document, { ...changes, ...Object.fromEntries(sums) });
  }

  remove(document: StoredDocument): void {
    // Better Auth reports a sign-out as done even if the removal fails, so it must work during an outage.
    if (this.#model.key === 'session') this.#typed.remove(document.collection, document.id);
    else this.consume(document);
  }

  consume(document: StoredDocument): Row {
    this.#require(document);
    this.#checkUnrestricted(document);
    const { writer, context, cascading } = this.#run;
    if (cascading === 'atOnce') this.#typed.remove(document.collection, document.id);
    else {
      // Better Auth reads as the admin, from whom nothing is hidden, so its own rows must not wait for the job.
      const own = new Set(Array.from(this.#models.values(), ({ collection }) => collection));
      atOnce(writer.removeAndDefer(document, context.definitions, own));
    }
    return rowOf(this.#model, document);
  }

  /** @throws {BadUserInputError} a foreign key with `restrict` or `no action` leads to the row */
  #checkUnrestricted({ id }: StoredDocument): void {
    for (const { model, column } of restrictionsOn(this.#models, this.#model)) {
      const request = { collection: model.collection, filter: refersTo([column.field], id), order: [], first: 1 };
      if (atOnce(this.#run.writer.page(request)).documents.length === 0) continue;
      const problem = `refers to this ${this.#model.key}, and restricts its deletion: delete the ${model.key} first`;
      throw new BadUserInputError(`${model.key}.${column.key}`, problem);
    }
  }

  #require({ collection, id }: StoredDocument): void {
    this.#run.writer.require(collection, id);
  }

  #set(document: StoredDocument, changes: Row): Row {
    const { collection, id } = document;
    const row = rowOf(this.#model, document);
    // A caller may pass the whole row, which would bring a concurrently removed one back.
    const isKept = (name: string) => this.#model.key === 'session' && changes[name] === row[name];
    const changed = Object.fromEntries(Object.entries(changes).filter(([name]) => !isKept(name)));
    this.#typed.update(collection, id, { set: fieldsOf(this.#model, changed) });
    const updated = this.#run.writer.get(collection, id) ?? document;
    this.#checkUnique(document, updated);
    return this.#linked(updated);
  }

  /**
   * The commit checks this too. But Better Auth expects the error from the statement, and only there answers with 422.
   * @throws {NotUniqueError}
   */
  #checkUnique(before: StoredDocument | undefined, after: StoredDocument): void {
    const { collection, id } = after;
    for (const key of uniqueKeysOf(definitionOf(this.#run.context, collection))) {
      const values = heldValues(key.fields, after);
      if (values === undefined || holds(before, key, values)) continue;
      const filters = key.fields.map(
        (field, place): Filter => ({ kind: 'eq', path: keyedPath(field), value: values[place] ?? null }),
      );
      const holders = this.find({ kind: 'and', filters }, 2);
      if (holders.some((holder) => holder.id !== id)) throw new NotUniqueError(collection, id, namesOf(key));
    }
  }

  #linked(document: StoredDocument): Row {
    const row = rowOf(this.#model, document);
    linkPerson(this.#typed, this.#models, this.#model, row);
    return row;
  }

  #serial(given: unknown): number {
    const { writer } = this.#run;
    const { key } = this.#model;
    writer.require(serialsCollection, key);
    const counter = writer.get(serialsCollection, key);
    const last = counter ? Number(valueAt(counter.state, ['last'])) : 0;
    const id = typeof given === 'number' ? given : last + 1;
    this.#typed.upsert(serialsCollection, { _id: key, last: Math.max(last, id) });
    return id;
  }
}
