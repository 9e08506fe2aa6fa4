/** Takes the steps in which somebody writes, undoes or reads. Each method resolves with whether its step took effect. */
import { z } from 'zod';
import { collectionOf, idOf, type Name, type Outcome, type Undo, type Write } from '../model/journal.ts';
import { admin } from '../model/rights.ts';
import { judgeResult, outcomeOnDevice } from '../model/storage.ts';
import { changesOf, forms, requestOf } from './mutations.ts';
import { nodeType, overview, rowOf } from './queries.ts';
import type { Answer, Stage } from './stage.ts';
import { type Actor, type Edit, homes } from './steps.ts';

const reachedType = z.union([
  z.array(z.string()),
  z.object({ ids: z.array(z.string()) }).transform(({ ids }) => ids),
  z.object({ rows: z.array(z.object({ _id: z.string() })) }).transform(({ rows }) => rows.map(({ _id }) => _id)),
]);
const transactionsType = z.object({ nodes: z.array(z.object({ transaction: z.string() })) });
const versionsType = z.object({
  nodes: z.array(z.object({ before: nodeType.nullable(), after: nodeType.nullable() })),
});

/** No step of a schedule gives a reason for these. */
const unexpectedCodes = /^(?:INTERNAL_SERVER_ERROR|BAD_USER_INPUT|GRAPHQL_.*|UNAUTHENTICATED|STORAGE_FAILED)$/;

const serverOf = (by: Actor) => (by.server === undefined ? homes[by.user] : by.server);
const variablesOf = (document: Name) => ({ collection: collectionOf(document), id: idOf(document) });

export class People {
  readonly #stage: Stage;
  /** By a write's number, the id that its writer got for it, or for its last undo. */
  readonly #transactions = new Map<number, string | undefined>();
  readonly #fileIdsByContent = new Map<string, string>();

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  async write(by: Actor, edit: Edit, number: number): Promise<boolean> {
    const { world, recorder } = this.#stage;
    const photo = 'values' in edit ? edit.values.photo : undefined;
    const fileId = photo && (this.#fileIdsByContent.get(photo) ?? (await this.#addFile(by, photo)));
    const seat = by.server ? undefined : this.#stage.seat(by.user);
    const tab = seat?.front;
    if ((photo && !fileId) || (tab && !tab.canWrite(edit))) return false;
    const form = tab?.takeForm();
    const line = seat?.device.line;
    const lineResetTimes = form || line?.isCut ? undefined : line?.resetTimes;
    const before = form?.sight ?? tab?.sight();
    const write: Write = {
      number,
      user: by.user,
      device: seat?.device.name,
      isAtSpoke: serverOf(by) === 'the spoke',
      at: world.now,
      hasTrueTime: true,
      form: forms[edit.kind],
      changes: changesOf(edit),
      queued: before && { before, after: form?.sight, lineResetTimes },
      mayBeFromMemory: seat?.outages.isOn ?? false,
      arrivals: [],
      outcome: 'unknown',
      undos: [],
    };
    recorder.journal.writes.push(write);
    seat?.queues(write);

    const { query, variables } = requestOf(edit, number, fileId);
    tab?.unanswered.add(write);
    const answer = await this.#stage.ask(by, query, variables, form?.basedOn);
    tab?.unanswered.delete(write);
    if (answer.extensions?.source === 'device' && !answer.errors) write.mayBeFromMemory = false;
    if (write.queued) write.queued.after ??= tab?.sight();
    tab?.outdateLeftPages();
    write.outcome = this.#outcomeOf(`write ${number}`, answer, by, write.at);
    if (write.outcome === 'failed') write.refusal = String(answer.errors?.[0]?.extensions.code);
    if (write.outcome !== 'accepted') return false;
    const reached = reachedType.safeParse(answer.data?.edit).data;
    // A device also sends a removal or `amend` of a row that it lacks, and the server may have that document.
    const isById = edit.kind === 'remove' || edit.kind === 'amend';
    const isBlind = isById && answer.extensions?.source === 'device' && reached?.length === 0;
    if (!isBlind) write.changes = changesOf(edit, reached);
    this.#transactions.set(number, answer.extensions?.causality?.transaction);
    // A custom mutation that reads rows which the device lacks is queued without a visible effect.
    if (answer.extensions?.source === 'device' && !answer.extensions.missing) {
      seat?.stored.push(number);
      tab?.expectShown(number);
    }
    if (edit.kind === 'erase') await this.#followErasure(by, edit.document, write);
    return reached?.length !== 0;
  }

  async undo(by: Actor, number: number): Promise<boolean> {
    const { world, recorder } = this.#stage;
    const write = recorder.write(number);
    if (write?.outcome !== 'accepted' || write.undos.some(({ outcome }) => outcome === 'unknown')) return false;
    const isFirst = write.undos.every(({ outcome }) => outcome === 'failed');
    const isFromHistory = isFirst && by.user !== write.user;
    const transaction = isFromHistory ? await this.#lookUp(by, number) : this.#transactions.get(number);
    if (!transaction && isFirst && !isFromHistory)
      recorder.fault('no undo', `the result of write ${number} names no transaction`);
    if (!transaction || write.undos.some(({ outcome }) => outcome === 'unknown')) return false;

    const undo: Undo = { at: world.now, isAtSpoke: serverOf(by) === 'the spoke', outcome: 'unknown' };
    write.undos.push(undo);
    const mutation = `mutation ($transaction: ID!) {
      undo(transaction: $transaction) { restored skipped { collection id path reason } }
    }`;
    const answer = await this.#stage.ask(by, mutation, { transaction });
    undo.outcome = this.#outcomeOf(`the undo of write ${number}`, answer, by, undo.at);
    undo.refusal = answer.errors?.[0]?.extensions.code;
    if (undo.outcome !== 'accepted') return false;
    undo.acceptedAt = world.now;
    this.#transactions.set(number, answer.extensions?.causality?.transaction);
    return true;
  }

  async read(by: Actor, document: Name): Promise<boolean> {
    const { recorder, world } = this.#stage;
    const askedAt = world.now;
    const query = `query ($collection: String!, $id: ID!) {
      ${overview} history(collection: $collection, id: $id) { nodes { before after } }
    }`;
    const seat = by.server ? undefined : this.#stage.seat(by.user);
    if (seat?.budget) recorder.journal.keptHistories.push({ user: by.user, document });
    const { data, errors, extensions } = await this.#stage.ask(by, query, variablesOf(document));
    seat?.front.outdateLeftPages();
    if (errors) this.#outcomeOf('a read', { errors }, by, askedAt);
    if (!data || errors || extensions?.stale || extensions?.partial) return false;
    const { history, ...pages } = data;
    const screen = recorder.screen(pages, { reader: `${by.user} at ${serverOf(by)}`, user: by.user, askedAt });
    const nodes = versionsType.parse(history).nodes.flatMap(({ before, after }) => [before ?? [], after ?? []].flat());
    const rows = nodes.map((node) => rowOf(collectionOf(document), node, recorder.contentsByFileId));
    recorder.journal.versions.push({ screen, document, rows });
    return true;
  }

  #outcomeOf(what: string, { data, errors, extensions }: Answer, by: Actor, askedAt: number): Outcome {
    const { recorder } = this.#stage;
    const [error] = errors ?? [];
    recorder.note(what, () => `gets ${JSON.stringify(error ?? data)} from the ${extensions?.source ?? 'server'}`);
    for (const { kind, text } of judgeResult(what, Boolean(extensions?.pending), errors)) recorder.fault(kind, text);
    if (extensions?.pending) return 'accepted';
    if (!error) return data ? 'accepted' : 'unknown';
    const { code, retry } = error.extensions;
    const namesHiddenField = error.message.includes('you may not read fee');
    const hadOutage = !by.server && this.#stage.seat(by.user).outages.wasOnSince(askedAt);
    const isExcused = namesHiddenField || (hadOutage && code === 'STORAGE_FAILED');
    if (unexpectedCodes.test(code) && !isExcused)
      recorder.fault('unexpected error', `${what} gets ${code}: ${error.message}`);
    if (hadOutage) return outcomeOnDevice(errors);
    if (error.message.includes('may have counted')) return 'unknown';
    return retry === 'never' || ['NOT_SYNCED', 'STORE_UNAVAILABLE'].includes(code) ? 'failed' : 'unknown';
  }

  async #addFile(by: Actor, content: string): Promise<string | undefined> {
    if (!by.server) this.#stage.recorder.journal.addersByFile.set(content, by.user);
    const file = new File([content], 'photo.txt', { type: 'text/plain' });
    const form = new FormData();
    form.set('file', file);
    const added = by.server
      ? await this.#stage.post(by.user, by.server, '/attachments', form)
      : await this.#stage.seat(by.user).addFile(file);
    const id = z.object({ id: z.string() }).safeParse(added).data?.id;
    if (id === undefined) return undefined;
    this.#fileIdsByContent.set(content, id);
    this.#stage.recorder.contentsByFileId.set(id, content);
    return id;
  }

  async #lookUp(by: Actor, number: number): Promise<string | undefined> {
    const query = 'query ($id: ID!) { history(collection: "receipts", id: $id) { nodes { transaction } } }';
    const { data } = await this.#stage.ask(by, query, { id: String(number) });
    return transactionsType.safeParse(data?.history).data?.nodes.at(-1)?.transaction;
  }

  /** As `tideline erase` does, but only for a few seconds. */
  async #followErasure(by: Actor, document: Name, write: Write): Promise<void> {
    const { world } = this.#stage;
    const query = 'query ($collection: String!, $id: ID!) { erasure(collection: $collection, id: $id) { state } }';
    for (let looks = 0; looks < 6 && write.sweptAt === undefined; looks += 1) {
      await world.pass(500);
      const { data } = await this.#stage.ask({ user: admin, server: serverOf(by) }, query, variablesOf(document));
      const state = z.object({ state: z.string() }).safeParse(data?.erasure).data?.state;
      if (state !== undefined && state !== 'REMOVING') write.sweptAt = world.now;
    }
  }
}
