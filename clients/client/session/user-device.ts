/**
 * The device of one user, on top of their online link. Its queries and mutations run on the link alone while the
 * storage hangs, and get the session once that has opened.
 */
import { nobody, type User } from '../../connection/users.ts';
import { whileDialing } from '../link/early-socket.ts';
import type { OnlineLink } from '../link/online-link.ts';
import type { LastWrites } from '../mutations/last-writes.ts';
import { Mutations } from '../mutations/mutations.ts';
import type { AppResolvers } from '../rows/app-resolvers.ts';
import { deviceNameOf } from '../storage/user-storage.ts';
import type { Absence } from '../users/absence.ts';
import { Queries } from '../watches/queries.ts';
import { Warnings } from '../watches/warnings.ts';
import type { ClientParts, UserClientOptions } from './client-parts.ts';
import { LaterParts } from './later-parts.ts';
import { Session } from './session.ts';
import { SessionValues } from './session-values.ts';

export interface DeviceParts extends ClientParts {
  readonly resolvers: AppResolvers;
  readonly absence: Absence;
  readonly lastWrites: LastWrites;
}

export interface Device {
  readonly session: Session;
  readonly values: SessionValues;
  readonly later: LaterParts;
}

export class UserDevice {
  readonly user: User;
  readonly queries: Queries;
  readonly mutations: Mutations;
  /** Resolves with undefined if the client was closed while the storage hung. */
  readonly opening: Promise<Device | undefined>;
  /** Undefined until the session has opened. */
  device: Device | undefined;
  readonly #parts: DeviceParts;
  readonly #options: UserClientOptions;
  readonly #link: OnlineLink;
  /** Is set as soon as the session exists, so that it can be ended while it opens. */
  #session: Session | undefined;
  /** `leaving`: another user has come. */
  #phase: 'present' | 'leaving' | 'ended' = 'present';

  constructor(parts: DeviceParts, link: OnlineLink, options: UserClientOptions) {
    const { monitor, serverRan } = parts;
    const shared = { link, storage: monitor.state, log: parts.options.log, defaults: parts.options };
    this.user = options.user;
    this.#parts = parts;
    this.#options = options;
    this.#link = link;
    this.queries = new Queries(shared);
    this.mutations = new Mutations({
      ...shared,
      serverRan,
      uploadFromMemory: async (files) => await (await parts.optional.files.load()).uploadFromMemory(link, files),
    });
    this.opening = options.after.then(() => (this.#phase === 'ended' ? undefined : whileDialing(link, this.#open())));
  }

  /** Takes the session out of the client's status at once, although it may take a while to close. */
  leave(): void {
    this.#phase = 'leaving';
    this.#session?.status.close();
  }

  /** Resolves once all is stored. @param isCleared whether the other tabs must stop too */
  async close(isCleared: boolean): Promise<void> {
    const device = await this.opening;
    if (device === undefined) return;
    await this.mutations.settled();
    // The mutations of a user who has signed out wait for their return.
    if (!isCleared && this.#phase === 'present') await this.#parts.lastWrites.send(this.#link, device.session);
    if (!isCleared) await device.values.saved();
    await device.session.close(isCleared);
    await device.later.present?.handBack?.settled();
    await device.later.files?.userFiles.closed();
  }

  /** For a storage that hangs. It loses no mutation that was reported as queued, because those are stored. */
  end(): void {
    this.#phase = 'ended';
    this.#session?.end();
  }

  async #open(): Promise<Device | undefined> {
    const { connection, storage, absence, monitor } = this.#parts;
    const { lastSignedIn } = this.#options;
    const lacksToken = this.user === nobody && connection.hasUsers;
    const formerUser = lacksToken ? await absence.begin(lastSignedIn).catch(() => lastSignedIn) : undefined;
    const name = await deviceNameOf(storage, this.user);
    if (this.#phase === 'ended') return undefined;
    const { warnings, ...device } = this.#wire(name, formerUser);
    const { session, values, later } = device;
    this.#session = session;
    await values.open(session.open(() => later.open()));
    if (session.signal.aborted) return undefined;
    // The state comes first, so that running watches know whether the stored rows are outdated.
    if (this.#phase === 'present') monitor.report({ kind: 'sessionOpened' });
    this.mutations.attach({ session, later, formerUser, warnings });
    this.queries.attach({ session, kept: values.kept, warnings });
    this.device = device;
    this.#options.changed();
    return device;
  }

  #wire(name: string, formerUser: User | undefined): Device & { readonly warnings: Warnings } {
    const { storage, monitor, chunk, optional, options, resolvers, absence, fileSettings } = this.#parts;
    const session = new Session({
      ...options,
      link: this.#link,
      storage,
      storageState: monitor.state,
      device: name,
      resolvers,
      migrations: optional.migrations,
      reportStorage: (event) => this.#phase === 'present' && monitor.report(event),
      misnamed: this.#options.reopen,
      cleared: this.#options.cleared,
      rowsChanged: (changes) => {
        values.kept?.rowsChanged(changes);
        later.files?.rowsChanged(changes);
      },
      stored: () => {
        warnings.checkScopes();
        values.wake();
        later.storeChanged();
        this.#options.changed();
      },
    });
    const warnings = new Warnings(session, chunk);
    const values: SessionValues = new SessionValues(session, storage, name, {
      mounted: this.queries.watched,
      unstorable: (request) => warnings.unstorable(request),
    });
    const partsOptions = { storage, device: name, fileSettings, absence, formerUser, keptValues: values.kept };
    const later: LaterParts = new LaterParts(session, chunk, { ...partsOptions, optional });
    return { session, values, later, warnings };
  }
}
