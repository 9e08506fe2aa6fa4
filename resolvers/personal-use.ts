/**
 * Detects whether an execution is personal. It can be shared with other users only if nothing but its recorded reads
 * depended on its principal. Any other use of the principal, the reader or the replica makes it personal.
 */
import type { Principal } from '../access/principal.ts';
import type { Context } from './context.ts';

const recordedMembers: ReadonlySet<PropertyKey> = new Set([
  'get',
  'target',
  'page',
  'matching',
  'hidden',
  'isUnlimited',
]);

/** Notes whether one execution is personal. */
export class PersonalUse {
  isNoted = false;

  /** The same context. */
  of(context: Context): Context {
    return {
      ...context,
      principal: this.#ofPrincipal(context.principal),
      replica: this.#watched(context.replica),
      reader: this.#watched(context.reader),
      asAdmin: () => this.of(context.asAdmin()),
    };
  }

  /** @param reader records its reads */
  ofRecording(reader: Context['reader']): Context['reader'] {
    return this.#watched(reader, recordedMembers);
  }

  #watched<Target extends object>(target: Target, except?: ReadonlySet<PropertyKey>): Target {
    return new Proxy(target, {
      get: (_, name) => {
        this.isNoted ||= !except?.has(name);
        const member: unknown = Reflect.get(target, name);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
  }

  /** No proxy, as custom resolvers may clone it. */
  #ofPrincipal(principal: Principal): Principal {
    const noted = () => {
      this.isNoted = true;
      return principal;
    };
    return {
      isAdmin: principal.isAdmin,
      get subject() {
        return noted().subject;
      },
      get roles() {
        return noted().roles;
      },
      get claims() {
        return noted().claims;
      },
      get expiresAtMilliseconds() {
        return noted().expiresAtMilliseconds;
      },
    };
  }
}
