/**
 * Makes queries with `extensions.live` into sources of events, so that they are served like subscriptions.
 * A reader's first message is a result no older than its request. Each later one is a patch of the result before.
 */
import { type Patch, patchBetween } from '../../common/json-patch.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { chained, type MaybePromise } from '../../replica/environment/turns.ts';
import type { Profile } from '../../resolvers/profile.ts';
import { type Merging, Source } from '../../resolvers/streams.ts';
import { isTokenAsked } from '../operation/causality.ts';
import type { Prepared } from '../operation/request.ts';
import { type Result, shows } from '../operation/result.ts';
import { Payload, PlainPayload } from '../subscriptions/payload.ts';
import type { Reader } from '../subscriptions/subscriptions.ts';
import type { Asked, TopicExecutor } from '../subscriptions/topic.ts';
import { jsonText } from '../traffic/json-pieces.ts';
import { asksForExplain, type Explainer } from './explainer.ts';
import { type Shown, type WatchEvent, WatchedQuery, type WatchServices } from './watched-query.ts';

export type Events = Pick<Asked, 'key' | 'source' | 'executor' | 'audience'> & { readonly source: Source<unknown> };

/** Whether a WebSocket answers the operation with events. */
export const hasEvents = ({ operation: { definition }, request }: Prepared): boolean =>
  definition.operation === 'subscription' || (definition.operation === 'query' && request.extensions?.live === true);

/** A patch may be so much longer than its result, as it lets a client keep the objects that have not changed. */
const spareCharacters = 1_024;

export class WatchedQueries {
  readonly #services: WatchServices;
  readonly #explainer: Explainer;
  readonly #byKey = new Map<string, WatchedQuery>();

  constructor(services: WatchServices, explainer: Explainer) {
    this.#services = services;
    this.#explainer = explainer;
  }

  /** @param key of the topic @returns only the result if the query cannot be executed, as with wrong variables */
  async open(prepared: Prepared, key: string): Promise<Events | Result> {
    const { request } = prepared;
    const query = this.#byKey.getOrInsertComputed(
      key,
      () => new WatchedQuery(this.#services, prepared, () => this.#byKey.delete(key)),
    );
    using _ = query.hold();
    await query.refresh(request);
    if (query.error) throw query.error;
    if (query.shown.result.data === undefined) return query.shown.result;
    const execute = this.#renderer(isTokenAsked(request), asksForExplain(request) ? request.profile : undefined);
    return { key, source: sourceOf(query), executor: { execute } };
  }

  /** Resolves once the watched queries of the reader's connection have delivered all changes up to this call. */
  async caughtUp(reader: Reader): Promise<void> {
    await Promise.all(reader.others?.().map(({ topic }) => this.#byKey.get(topic.key)?.caughtUp()) ?? []);
  }

  #renderer(hasToken: boolean, explained: Profile | undefined): TopicExecutor['execute'] {
    return ({ change, after }: WatchEvent): MaybePromise<Payload> => {
      const token = hasToken ? after.token : undefined;
      if (change) return patchMessage(change.patch, after, token);
      const shown = shows(token, after.result, { messages: after.warnings });
      const result = explained ? this.#explainer.shown(shown, explained, true) : shown;
      const json = this.#services.turns.run(jsonText(result, httpLimits.answerPieceCharacters));
      return chained(json, (text) => new Payload({ errors: after.errors }, text));
    };
  }
}

/** The source has the token, so that a new reader shares no first message with an older one. */
const sourceOf = (query: WatchedQuery): Source<WatchEvent> =>
  new Source(
    query.shown.token,
    (listener) => {
      if (query.error) throw query.error;
      const held = query.hold();
      query.listener = listener;
      return {
        first: () => ({ after: query.shown }),
        merging,
        [Symbol.dispose]() {
          query.listener = undefined;
          held[Symbol.dispose]();
        },
      };
    },
    query.hold(),
  );

const merging: Merging<WatchEvent> = {
  since({ change }, { after }) {
    if (change === undefined) return { after };
    const patch = patchBetween(change.before, after.result);
    return patch.length === 0 ? undefined : { change: { ...change, patch }, after };
  },
};

/** L81. A patch is never compressed, as it may lack the names by which a secret is found. */
export function patchMessage(
  steps: Patch,
  { result, errors, characters }: Pick<Shown, 'result' | 'errors' | 'characters'>,
  token: string | undefined,
): Payload {
  const textOf = (patch: Patch) => JSON.stringify({ extensions: { patch, causality: token && { token } } });
  const most = characters + spareCharacters;
  // Each path repeats the aliases above it, so the text of all steps may be far too long to write.
  const text = steps.reduce((sum, { path }) => sum + path.length, 0) <= most ? textOf(steps) : undefined;
  return new PlainPayload(
    { errors },
    text && text.length <= most ? text : textOf([{ op: 'replace', path: '', value: result }]),
  );
}
