/** A spoke passes a device's request for a pass on to its hub, which alone can make one. */
import type * as http from 'node:http';
import { RateLimitedError } from '../../common/errors.ts';
import { answerJson } from '../../common/http/answers.ts';
import { passLimits } from '../../common/limits/passes.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Credentials } from '../identity/identity.ts';
import type { HubSettings } from '../sites/hub-settings.ts';
import { askHub, type HubAnswer } from './ask-hub.ts';
import { relayedHeaders, relayedPassPath } from './relayed.ts';

/** A spoke is made for working without its hub, so this is no failure that its monitoring should report. */
const withoutHub: HubAnswer = {
  status: 200,
  body: { pass: null, reason: 'only the hub makes offline passes, and it does not answer' },
};

export class PassRelay {
  readonly #hub: HubSettings;
  readonly #timers: Timers;
  #running = 0;

  constructor(hub: HubSettings, timers: Timers) {
    this.#hub = hub;
    this.#timers = timers;
  }

  /** @throws {RateLimitedError} */
  async answer(response: http.ServerResponse, credentials: Credentials): Promise<void> {
    const { relayedAtOnce } = passLimits;
    if (this.#running >= relayedAtOnce)
      throw new RateLimitedError(`a spoke asks its hub for ${relayedAtOnce} passes at once`, 1);
    this.#running += 1;
    const answer = await this.#ask(credentials).catch(() => withoutHub);
    this.#running -= 1;
    const { status, body } = answer.status < 500 ? answer : withoutHub;
    response.setHeader('Cache-Control', 'no-store');
    answerJson(response, status, body);
  }

  #ask({ authorization, cookie }: Credentials): Promise<HubAnswer> {
    return askHub(this.#hub, this.#timers, relayedPassPath, {
      ...(authorization && { [relayedHeaders.authorization]: authorization }),
      ...(cookie && { [relayedHeaders.cookie]: cookie.headers.cookie }),
    });
  }
}
