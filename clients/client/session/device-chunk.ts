/**
 * The code with which a device reads and writes its stored documents: the engine, the outbox, and graphql-js. With
 * early.ts, a bundler makes it a chunk of its own, for which a first visit does not wait.
 */
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { type ClientRequest, requestOf } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { LastWrites } from '../mutations/last-writes.ts';
import { AppResolvers } from '../rows/app-resolvers.ts';
import type { ResolverOptions } from '../rows/resolver-options.ts';
import { Absence, mayLackToken } from '../users/absence.ts';
import { SessionEnds } from '../users/session-ends.ts';
import type { ClientParts, UserClientOptions } from './client-parts.ts';
import { formerWritesAdopter, migrateOtherStores } from './migrations.ts';
import type { Session } from './session.ts';
import { type DeviceParts, UserDevice } from './user-device.ts';

/** What one client has of this chunk, for all its users. */
export class DeviceLayer {
  readonly requestOf = requestOf;
  readonly mayLackToken = mayLackToken;
  readonly absence: Absence;
  readonly lastWrites: LastWrites;
  readonly adoptFormerWrites: (collections: readonly string[]) => void;
  readonly #parts: DeviceParts;
  readonly #sessionEnds: SessionEnds;

  constructor(parts: ClientParts, app: ResolverOptions) {
    const { connection, storage, chunk, optional, options } = parts;
    const resolvers = new AppResolvers(app, () => chunk.loaded?.engineExtension);
    // The outbox notes since when the device is connected, so it exists before the first session.
    Outbox.of(connection);
    this.absence = new Absence(storage, resolvers);
    this.#sessionEnds = new SessionEnds(connection, storage);
    this.lastWrites = new LastWrites(connection, parts.storageKind);
    this.#parts = { ...parts, resolvers, absence: this.absence, lastWrites: this.lastWrites };
    this.adoptFormerWrites = formerWritesAdopter(connection, optional.migrations);
    this.adoptFormerWrites(options.scopes.map((name) => JSON.parse(name).collection));
  }

  open(link: OnlineLink, options: UserClientOptions): UserDevice {
    const { connection, storage, optional } = this.#parts;
    const migrate = () => migrateOtherStores({ connection, storage, chunk: optional.migrations }, options.user);
    return new UserDevice(this.#parts, link, { ...options, after: this.#sessionEnds.prepare(options).then(migrate) });
  }

  /** Notes that the user has seen a result that the server has rendered into the page. */
  async noteRendered(session: Session, request: ClientRequest, result: Result): Promise<void> {
    const answer = new ServerAnswer(result, request);
    session.seen.noteShown(answer);
    // On a first visit, the schema comes later. Only it tells the collection of a row that has no global id.
    await session.until(() => session.shown.engine !== undefined);
    session.seen.noteShown(answer);
  }
}
