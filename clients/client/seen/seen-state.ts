/**
 * Tracks what the user of a tab has seen. A mutation sends this along, so that the server can tell a value that the
 * user meant to replace from a concurrent edit (W8).
 *
 * | the row                                | is taken as seen up to                                  |
 * | -------------------------------------- | ------------------------------------------------------- |
 * | was shown by the server only           | the token of the last answer that showed it             |
 * | has left the scopes                    | the last version in which the device had it             |
 * | is in a collection that has a scope    | the version of the sync                                 |
 * | is any other                           | the token of the device's last contact with the server  |
 */
import { syncLimits } from '../../../common/limits/devices.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { newKey } from '../../connection/random.ts';
import type { LocalRequest, RowUpdate, Trial } from '../../device/engine-types.ts';
import { keyOf } from '../../device/footprint.ts';
import { entryOf } from '../../device/keyed.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import { type Basis, nothingSeen, type ShownGroup } from '../../outbox/outbox-write.ts';
import { tokenIn } from '../api/results.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import type { ShownState } from '../rows/shown-state.ts';
import { namedRows } from './named-rows.ts';
import { RowSightings } from './row-sightings.ts';
import { isBehind } from './token-order.ts';

/** What was on screen at one time. */
interface Snapshot {
  readonly version: string;
  readonly scopes: readonly KeyedScope[];
  readonly lastContact: string;
  /** @see RowSightings.keepPresent */
  readonly sightingsUpTo?: number;
}

export interface SeenByMutation {
  readonly basis: Basis;
  /** The rows that the mutation may write and that the user has seen, although the device does not store them. */
  readonly unsynced: ReadonlySet<string>;
}

/**
 * The length of the random suffix that makes a token the name of a snapshot. The server recognizes a token's tag by its
 * length. It ignores a tag of this length, and also one of this length plus the usual 8 characters.
 */
const suffixLength = 12;

const collectionsOf = (scopes: readonly KeyedScope[]) => [...new Set(scopes.map(({ collection }) => collection))];

function partlySynced(scopes: readonly KeyedScope[]): ReadonlySet<string> {
  const collections = new Set(collectionsOf(scopes));
  for (const { collection, where, edge } of scopes) if (!(where ?? edge)) collections.delete(collection);
  return collections;
}

export class SeenState {
  /** The answers that live queries show now. Such an answer stays true until its query gets a patch. */
  readonly liveAnswers = new Set<ServerAnswer>();
  /** With a list of addresses: the rows of a mutation that are older than the sync, each with its token. */
  keptRowsOf: ((request: LocalRequest, trial: Trial) => Iterable<readonly [row: string, token: string]>) | undefined;
  readonly #shown: ShownState;
  readonly #lastWriteToken: () => string | undefined;
  readonly #sightings = new RowSightings();
  /** The collections in which some row has had a sighting. */
  readonly #collections = new Set<string>();
  /** By the name that `basedOn` has returned, oldest first. */
  readonly #snapshots = new Map<string, Snapshot>();
  #lastSnapshot: { readonly description: string; readonly name: string } | undefined;
  #lastAnswerToken: string | undefined;
  /** The version of the sync before the changes that `rowsChanged` gets next. */
  #formerVersion = nothingSeen;

  constructor(shown: ShownState, lastWriteToken: () => string | undefined) {
    this.#shown = shown;
    this.#lastWriteToken = lastWriteToken;
  }

  /** The latest token that the tab has had from the server. */
  get lastContact(): string {
    let latest = this.#shown.basedOn;
    for (const token of [this.#lastAnswerToken, this.#lastWriteToken()]) {
      if (token === undefined) continue;
      if (latest === nothingSeen || isBehind(latest, token)) latest = token;
    }
    return latest;
  }

  /** @param token of any answer of the server, whether the app gets that answer or not */
  noteContact(token: string | undefined): void {
    if (token !== undefined && !isBehind(token, this.#lastAnswerToken)) this.#lastAnswerToken = token;
  }

  /** Call it when the app gets an answer of the server, or values from it. */
  noteShown(answer: ServerAnswer, token = tokenIn(answer.result)): void {
    if (token === undefined) return;
    const { engine } = this.#shown;
    const unsynced = answer.rowsIn(engine?.api).filter((row) => !engine?.hasConfirmed(row));
    for (const { collection } of unsynced) this.#collections.add(collection);
    this.#sightings.add(unsynced.map(keyOf), { kind: 'served', token });
    this.noteContact(token);
  }

  /** Call it for each version of the sync, once that version is shown. */
  rowsChanged(changes: readonly RowUpdate[]): void {
    const left: string[] = [];
    const arrived: string[] = [];
    for (const [collection, id, row] of changes) {
      if (row === undefined) this.#collections.add(collection);
      if (!this.#collections.has(collection)) continue;
      const key = keyOf({ collection, id });
      if (row === undefined) left.push(key);
      else if (this.#sightings.of(key)?.token !== undefined) arrived.push(key);
    }
    this.#sightings.add(left, { kind: 'left', token: this.#formerVersion });
    this.#sightings.add(arrived, { kind: 'synced' });
    this.#formerVersion = this.#shown.basedOn;
  }

  /**
   * Returns a name for what is on screen now. The name is a valid token, with a suffix by which this tab finds the
   * tokens of single rows again. Other tabs and the server take it for the version of the sync.
   */
  basedOn(): string {
    if (this.#sightings.isEmpty) return this.#shown.basedOn;
    const snapshot = { ...this.#present(), sightingsUpTo: this.#sightings.keepPresent() };
    const description = [snapshot.version, snapshot.lastContact, snapshot.sightingsUpTo].join();
    if (this.#lastSnapshot?.description === description) return this.#lastSnapshot.name;

    const token = snapshot.version || snapshot.lastContact;
    const name = (token.includes('.') ? token : `${token}.`) + newKey().slice(0, suffixLength);
    this.#lastSnapshot = { description, name };
    this.#snapshots.set(name, snapshot);
    const [oldest = name] = this.#snapshots.keys();
    if (this.#snapshots.size > syncLimits.seenSnapshots) this.#snapshots.delete(oldest);
    return name;
  }

  /** @param basedOn the mutation's option of that name, which an earlier call of `basedOn()` has returned */
  byMutation(request: LocalRequest, trial: Trial, basedOn: string | undefined): SeenByMutation {
    if (basedOn === undefined) return this.#seenIn(this.#presentFor(trial), request, trial);
    const ofToken = { version: basedOn, scopes: this.#shown.scopes, lastContact: basedOn, sightingsUpTo: 0 };
    const { basis, unsynced } = this.#seenIn(this.#snapshots.get(basedOn) ?? ofToken, request, trial);
    return { basis: { ...basis, isExplicit: true }, unsynced };
  }

  /**
   * For the retry of a mutation that was refused because rows had changed. The user has been told so, and therefore the
   * sightings, whose old tokens would cause the same refusal, are left out.
   */
  byInsistingMutation(request: LocalRequest, trial: Trial): SeenByMutation {
    return this.#seenIn({ ...this.#presentFor(trial), sightingsUpTo: 0 }, request, trial);
  }

  #present(): Snapshot {
    const { basedOn: version, scopes } = this.#shown;
    return { version, scopes, lastContact: this.lastContact };
  }

  #presentFor(trial: Trial): Snapshot {
    const present = this.#present();
    return { ...present, version: trial.basedOn ?? present.version };
  }

  #seenIn(snapshot: Snapshot, request: LocalRequest, trial: Trial): SeenByMutation {
    const { version, scopes, lastContact, sightingsUpTo } = snapshot;
    const rowsByToken = new Map<string, string[]>();
    const unsynced = new Set<string>();
    for (const row of this.#rowsWithinReach(request, trial, sightingsUpTo)) {
      const token = this.#sightings.of(row, sightingsUpTo)?.token;
      if (token === undefined) continue;
      entryOf(rowsByToken, token, () => []).push(row);
      unsynced.add(row);
    }
    // A mutation that has failed on the device needs a row outside the scopes, which is based on the last contact. So
    // partly synced collections are not listed as synced. Their rows that the device does have are listed one by one,
    // because these are only as new as the sync.
    const filtered = trial.result.errors ? partlySynced(scopes) : new Set<string>();
    const held = this.#confirmedAmong(request, filtered).filter((row) => !unsynced.has(row));
    if (held.length > 0) entryOf(rowsByToken, version, () => []).push(...held);
    for (const [row, token] of this.keptRowsOf?.(request, trial) ?? [])
      if (!unsynced.has(row)) entryOf(rowsByToken, token, () => []).push(row);
    const shown = Array.from(rowsByToken, ([token, rows]): ShownGroup => ({ token, rows }));
    const collections = collectionsOf(scopes).filter((collection) => !filtered.has(collection));
    const basis = { basedOn: version, collections, lastContact };
    return { basis: shown.length > 0 ? { ...basis, shown } : basis, unsynced };
  }

  #confirmedAmong(request: LocalRequest, collections: ReadonlySet<string>): readonly string[] {
    if (collections.size === 0) return [];
    return [...namedRows(request, collections)].filter((row) => this.#shown.engine?.hasConfirmed(row)).map(keyOf);
  }

  /** The rows with a sighting that the mutation may write when the server runs it. */
  #rowsWithinReach(request: LocalRequest, trial: Trial, upTo: number | undefined): readonly string[] {
    if (this.#sightings.isEmpty) return [];
    const named = [...(trial.rows?.absent ?? []), ...Array.from(namedRows(request, this.#collections), keyOf)];
    const seen = named.filter((row) => this.#sightings.of(row, upTo) !== undefined);
    const unnamed = trial.isOpenEnded ? this.#sightings.served(upTo).slice(-syncLimits.unnamedSeenRows) : [];
    return [...new Set([...seen, ...unnamed])].slice(0, documentLimits.transactionDocuments);
  }
}
