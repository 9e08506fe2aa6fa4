/** The hotel's users, who send requests over HTTP and from devices, and note each answer. */
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import type { Device, Tab } from '../device.ts';
import type { Site } from '../site.ts';
import type { World } from '../world.ts';
import { resolvers } from './app.ts';
import { replicaCount, type Sending, users } from './draw.ts';
import type { Answer, Request } from './judge.ts';
import { blankRows } from './model.ts';
import { type Call, operationOf } from './mutations.ts';

const patienceMilliseconds = 20_000;
const backdatingMilliseconds = 60_000;
const unknown: Answer = { kind: 'unknown' };

/** After these, the request may be in effect. */
const openCodes = ['OUTCOME_UNKNOWN', 'RESULT_NOT_KEPT'];

function answerIn(response: unknown, calls: readonly Call[]): Answer {
  const { data, errors } = Object(response);
  if (errors === undefined) return { kind: 'committed', results: calls.map((_, index) => data[`result${index}`]) };
  const code = String(errors[0].extensions?.code);
  return openCodes.includes(code) ? unknown : { kind: 'refused', code };
}

export interface Seat extends Tab {
  readonly user: string;
  readonly device: Device;
}

export class Guests {
  readonly requests: Request[] = [];
  readonly seats: Seat[] = [];
  readonly #world: World;
  readonly #site: Site;
  /** The causality tokens of the answers so far. */
  readonly #tokens: string[] = [];
  /** The requests whose verdict a device gets later, by the id of their entry in its queue. */
  readonly #queued = new Map<string, Request>();

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
  }

  async arrive(): Promise<void> {
    const sync = Object.keys(blankRows).map((collection) => ({ collection }));
    for (const [index, user] of users.entries()) {
      const token = await tokenOf({ sub: user });
      const device = await this.#world.openDevice({ name: user, server: this.#site.at(index), token });
      const tab = device.openTab({ sync, resolvers });
      await tab.client.synced();
      this.seats.push({ ...tab, user, device });
    }
  }

  seatOf(user: string): Seat {
    const seat = this.seats.find((one) => one.user === user);
    if (seat === undefined) throw new RangeError(`${user} has no device`);
    return seat;
  }

  async send({ replica, user, calls, basis, repetition }: Sending): Promise<void> {
    const request = this.#begin(user, calls);
    const basedOn = typeof basis === 'number' ? (this.#tokens.at(-1 - basis) ?? '') : '';
    const extensions = {
      ...(basis !== 'now' && { causality: { basedOn, writtenAt: Date.now() - backdatingMilliseconds } }),
      ...(repetition !== 'none' && { idempotencyKey: calls[0]?.id }),
    };
    const post = (index: number) => this.#post(index % replicaCount, request, extensions);
    const first = post(replica);
    if (repetition === 'retry') await Promise.race([first, this.#world.pass(2_500)]);
    await Promise.all([first, repetition !== 'none' && post(replica + 1)]);
  }

  async queue(user: string, calls: readonly Call[]): Promise<void> {
    const request = this.#begin(user, calls);
    const { query, variables } = operationOf(calls);
    const result = await this.seatOf(user).client.execute(query, variables);
    const { source, id } = result.extensions;
    if (source === 'device' && id !== undefined) this.#queued.set(`${user} ${id}`, request);
    else this.#note(request, user, answerIn(result, calls));
  }

  /** Waits until the devices have sent everything, and notes what they have learnt. */
  async leave(): Promise<void> {
    for (const { user, client } of this.seats) {
      await client.synced();
      const codes = new Map(client.status.get().refused.map(({ id, error }) => [`${user} ${id}`, error.code]));
      for (const [name, request] of this.#queued) {
        if (request.user !== user) continue;
        const code = codes.get(name);
        const refusal: Answer = openCodes.includes(code ?? '') ? unknown : { kind: 'refused', code: `${code}, later` };
        this.#note(request, user, code === undefined ? { kind: 'committed' } : refusal);
      }
    }
  }

  #begin(user: string, calls: readonly Call[]): Request {
    const request = { user, calls, answers: [] };
    this.requests.push(request);
    return request;
  }

  #note(request: Request, from: string, answer: Answer): void {
    request.answers.push(answer);
    this.#world.trace.add(`* ${from}`, () => `answers ${request.calls[0]?.id} with ${JSON.stringify(answer)}`);
  }

  async #post(replica: number, request: Request, extensions: object): Promise<void> {
    const { url, name } = this.#site.at(replica);
    const headers = { ...bearer(this.seatOf(request.user).device.token ?? ''), 'content-type': 'application/json' };
    const body = JSON.stringify({ ...operationOf(request.calls), extensions });
    const sent = fetch(`${url}/graphql`, { method: 'POST', headers, body }).then((response) => response.json());
    // A fault of the world may swallow the answer.
    const response = await this.#world.within(patienceMilliseconds, sent).catch(() => undefined);
    const token = Object(response).extensions?.causality?.token;
    if (token) this.#tokens.push(token);
    this.#note(request, name, response === undefined ? unknown : answerIn(response, request.calls));
  }
}
