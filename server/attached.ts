/** Lets an `authenticate` use the server that calls it, which does not exist yet when the application makes it. */
import type { Definitions } from '../definitions/definitions.ts';
import type { Timers } from '../replica/environment/timers.ts';
import type { Replica } from '../replica/replica.ts';
import type { Authenticate } from './identity/settings.ts';
import type { JobAccess } from './jobs/tools.ts';

export interface Host {
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly access: JobAccess;
  readonly timers: Timers;
  readonly ready: Promise<void>;
  reauthenticate(subject: string): void;
}

export const attach: unique symbol = Symbol.for('tideline.attach');
export const checkFit: unique symbol = Symbol.for('tideline.checkFit');

export interface Attachable extends Authenticate {
  /** The server calls it at its start, and disposes of the result at its end. */
  [attach](host: Host): Disposable;
  /** Lets `tideline check` find, without a server, what `attach` would refuse. @throws {DefinitionError} */
  [checkFit]?(definitions: Definitions): void;
}

export const isAttachable = (authenticate: Authenticate | undefined): authenticate is Attachable =>
  authenticate !== undefined && attach in authenticate;
