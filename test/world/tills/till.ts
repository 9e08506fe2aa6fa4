/** A device with the app open, and with one line to its spoke and one to the hub. */
import type { ClientStatus, LogEntry, Result } from '../../../clients/client/api/types.ts';
import type { Device, Tab } from '../device.ts';
import type { Line } from '../network/line.ts';
import { type Api, fieldsOf, resolvers, scopesOf, screenOf } from './app.ts';
import type { Place } from './draw.ts';
import type { Change, View, Write } from './journal.ts';
import { type Token, tokenMilliseconds } from './provider.ts';
import { type Recorder, rowsIn } from './recorder.ts';

export interface TillParts {
  readonly device: Device;
  readonly shop: string;
  readonly lines: Readonly<Record<Place, Line>>;
  readonly hasAutoSync: boolean;
  readonly hasList: boolean;
  /** What `accessToken` does with an expired token while the provider is away. */
  readonly withoutProvider: 'throws' | 'returns it';
  readonly recorder: Recorder;
  /** @returns undefined while the provider is away */
  fetchToken(): Token | undefined;
}

export class Till {
  readonly name: string;
  readonly shop: string;
  readonly device: Device;
  readonly lines: TillParts['lines'];
  /** Undefined until the page has its first result. */
  rows: View['rows'] | undefined;
  readonly #parts: TillParts;
  readonly #recorder: Recorder;
  readonly #everShown = new Set<string>();
  readonly #writesById = new Map<string, Write>();
  /** The unsent writes that a site has committed. */
  readonly #lostAnswers = new Map<Write, Place>();
  /** Where a `url` function leads. */
  #chosen: Place = 'spoke';
  #lastPlace: Place = 'spoke';
  #isOffline = false;
  #losesNextAnswer = false;
  #token: Token | undefined;
  #tab: Tab;

  constructor(parts: TillParts) {
    this.#parts = parts;
    this.#recorder = parts.recorder;
    this.name = parts.device.name;
    this.shop = parts.shop;
    this.device = parts.device;
    this.lines = parts.lines;
    this.#tab = this.#openTab();
  }

  get status(): ClientStatus {
    return this.#tab.client.status.get();
  }

  get place(): Place {
    return this.status.url === this.#urlOf('hub') ? 'hub' : 'spoke';
  }

  get hasList(): boolean {
    return this.#parts.hasList;
  }

  get unsent(): readonly Write[] {
    return this.status.unsent.flatMap(({ id }) => this.#writesById.get(id) ?? []);
  }

  get hasExpiredToken(): boolean {
    return Date.now() > (this.#token?.issuedAt ?? 0) + tokenMilliseconds;
  }

  /** The device comes into reach of a site. A client with a list finds that out by itself. */
  move(to: Place, former: 'cut' | 'frozen' | 'open'): void {
    const other = this.lines[to === 'hub' ? 'spoke' : 'hub'];
    this.#chosen = to;
    this.lines[to].heal();
    if (former === 'cut') other.cut();
    if (former === 'frozen' && !other.isCut) other.freeze();
    this.#comeOnline();
  }

  goOffline(): void {
    for (const line of Object.values(this.lines)) line.cut();
    this.#isOffline = true;
    this.device.announce('offline');
  }

  heal(): void {
    for (const line of Object.values(this.lines)) line.heal();
    this.#comeOnline();
  }

  reload(how: 'leave' | 'kill'): void {
    this.#tab[how]();
    this.rows = undefined;
    this.#tab = this.#openTab();
  }

  async write(number: number, change: Change, api: Api): Promise<Write> {
    const { journal } = this.#recorder;
    const write: Write = {
      number,
      device: this.name,
      shop: change.row.startsWith('notices/') ? undefined : this.shop,
      change,
      onScreen: this.rows?.get(change.row)?.texts ?? [],
      everShown: new Set(this.#everShown),
      calledAt: journal.nextMoment(),
    };
    journal.writes.push(write);
    const { errors, extensions } = await this.#tab.client.execute(`mutation { ${fieldsOf(change, this.shop, api)} }`);
    write.answeredAt = journal.nextMoment();
    this.#recorder.note(this.name, `has a result for write ${number}: ${JSON.stringify(change)}`);
    if (extensions.id) this.#writesById.set(extensions.id, write);
    const [error] = errors ?? [];
    if (error) this.#noteRefusal(write, String(error.extensions?.code), error.message);
    return write;
  }

  /** The client may first need other answers, so the line only fails once the next mutation leaves. */
  loseNextAnswer(): void {
    this.#losesNextAnswer = true;
  }

  noteLostAnswer(write: Write, place: Place): void {
    this.#lostAnswers.set(write, place);
    this.#recorder.effects.push(`lost answer of a commit at the ${place}`);
  }

  /** Records the present screen, as a screen that fails to change gives no result. */
  look(isAtRest: boolean): void {
    const { name, shop, rows } = this;
    if (rows) this.#recorder.view({ reader: name, device: name, shop, rows, isAtRest });
    this.#notePlace();
  }

  #noteTransition(entry: LogEntry): void {
    const { machine, id, from, event, to, details } = entry;
    if (machine !== 'watch')
      this.#recorder.trace(
        this.name,
        () => `${machine} ${id}: ${from}, ${event} -> ${to} ${JSON.stringify(details) ?? ''}`,
      );
    if (machine !== 'mutation' || event !== 'sent' || !this.#losesNextAnswer) return;
    this.#losesNextAnswer = false;
    const line = this.lines[this.place];
    if (!line.isCut) line.freeze('answers');
  }

  /** A line that has just been mended loses no answer of an earlier step. */
  #comeOnline(): void {
    this.#losesNextAnswer = false;
    if (this.#isOffline) this.device.announce('online');
    this.#isOffline = false;
  }

  #urlOf(place: Place): string {
    return `${this.lines[place].url}/graphql`;
  }

  #accessToken(): string | undefined {
    const isDue = Date.now() > (this.#token?.issuedAt ?? 0) + tokenMilliseconds / 2;
    if (isDue) this.#token = this.#parts.fetchToken() ?? this.#token;
    if (this.hasExpiredToken && this.#parts.withoutProvider === 'throws') throw new TypeError('fetch failed');
    return this.#token?.text;
  }

  #openTab(): Tab {
    const { hasList, hasAutoSync } = this.#parts;
    const tab = this.device.openTab({
      log: (entry) => this.#noteTransition(entry),
      url: hasList ? [this.#urlOf('spoke'), this.#urlOf('hub')] : () => this.#urlOf(this.#chosen),
      accessToken: () => this.#accessToken(),
      resolvers,
      // A till moves between the sites while its sales are under way.
      waitFor: 'device',
      ...(!hasAutoSync && { sync: scopesOf(this.shop) }),
    });
    const { client } = tab;
    client.watch(screenOf(this.shop), {}, (result) => tab.page.process.isAlive && this.#show(result));
    client.status.subscribe(() => tab.page.process.isAlive && this.#noteStatus(client.status.get()));
    return tab;
  }

  #show({ data, errors }: Result): void {
    if (errors || !data) {
      this.#recorder.fault('failed screen', `${this.name} shows ${JSON.stringify(errors)}`);
      return;
    }
    this.rows = rowsIn(data);
    for (const { texts } of this.rows.values()) for (const text of texts) this.#everShown.add(text);
    this.look(false);
  }

  #noteStatus({ refused, lost }: ClientStatus): void {
    for (const { id, error } of refused) {
      const write = this.#writesById.get(id);
      if (write) this.#noteRefusal(write, error.code, error.message);
    }
    if (this.rows) this.#noteSecondSends();
    // No site is ever restored.
    if (lost.length > 0) this.#recorder.fault('status.lost', `${this.name} lists ${JSON.stringify(lost)}`);
  }

  #noteSecondSends(): void {
    const { unsent, place } = this;
    for (const [write, committedAt] of this.#lostAnswers) {
      if (unsent.includes(write)) continue;
      this.#lostAnswers.delete(write);
      if (place !== committedAt)
        this.#recorder.effects.push(`commit at the ${committedAt}, and answer at the ${place}`);
    }
  }

  #noteRefusal(write: Write, code: string, message: string): void {
    if (write.refusal) return;
    write.refusal = { code, message, at: this.#recorder.journal.nextMoment() };
    this.#recorder.note(this.name, `learns that write ${write.number} is refused: ${code}`);
    this.#recorder.effects.push(`refusal of ${write.change.kind}: ${code}`);
  }

  #notePlace(): void {
    const { place } = this;
    if (place === this.#lastPlace) return;
    this.#lastPlace = place;
    this.#recorder.note(this.name, `is at the ${place}`);
    this.#recorder.effects.push(`arrival at the ${place} by a ${this.#parts.hasList ? 'list' : 'function'}`);
  }
}
