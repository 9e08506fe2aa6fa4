/** Notices that the server takes a proxy's address for that of its clients, who then share their limits. */
import type { IncomingHttpHeaders } from 'node:http';
import { sharedAddressLimits } from '../../common/limits/http.ts';
import type { Logger } from '../../common/logger.ts';
import { isPrivateAddress, reportedAddresses, type Sender } from './clients.ts';

const remedy = 'set TRUST_PROXY or CLIENT_ADDRESS_HEADER as docs/guide/proxies.md says for your host';

export class SharedAddress {
  readonly #logger: Logger;
  readonly #publicAddresses = new Set<string>();
  /** Apart from the public ones, since a server that renders pages has a private address beside the proxy's. */
  readonly #privateAddresses = new Set<string>();
  readonly #ignoredClients = new Set<string>();
  readonly #users = new Set<string>();
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Undefined while nothing suggests a wrong setting. */
  get problem(): string | undefined {
    if (this.#seesClients) return undefined;
    const [address] = [...this.#publicAddresses, ...this.#privateAddresses];
    const consequence = 'so visitors and sign-ins are not limited one by one';
    if (this.#ignoredClients.size >= sharedAddressLimits.ignoredClients) {
      return `All requests seem to come from ${address}, although a proxy names other clients, ${consequence}: ${remedy}`;
    }
    const hasOneAddress = this.#publicAddresses.size <= 1 && this.#privateAddresses.size <= 1;
    if (!hasOneAddress || this.#users.size < sharedAddressLimits.users) return undefined;
    return `At least ${this.#users.size} users all seem to come from ${address}, ${consequence}: unless they share a network, ${remedy}`;
  }

  /** Call it for each request of a client. */
  note({ principal, address }: Sender, headers: IncomingHttpHeaders): void {
    if (this.#seesClients) return;
    if (address === undefined || principal.isAdmin) return;
    const addresses = isPrivateAddress(address) ? this.#privateAddresses : this.#publicAddresses;
    addUpTo(sharedAddressLimits.proxyAddresses + 1, addresses, address);
    addUpTo(sharedAddressLimits.ignoredClients, this.#ignoredClients, ignoredClientIn(headers, address));
    addUpTo(sharedAddressLimits.users, this.#users, principal.subject);
    this.#warnOnce();
  }

  get #seesClients(): boolean {
    return this.#publicAddresses.size > sharedAddressLimits.proxyAddresses;
  }

  #warnOnce(): void {
    const problem = this.#hasWarned ? undefined : this.problem;
    if (problem === undefined) return;
    this.#hasWarned = true;
    this.#logger.warn({}, problem);
  }
}

function addUpTo(size: number, set: Set<string>, value: string | undefined): void {
  if (value !== undefined && set.size < size) set.add(value);
}

/** A private address does not count: an office's own proxy may name the desks behind it. */
function ignoredClientIn(headers: IncomingHttpHeaders, believed: string): string | undefined {
  const [reported] = reportedAddresses(headers);
  if (reported === undefined || reported === believed) return undefined;
  return isPrivateAddress(reported) ? undefined : reported;
}
