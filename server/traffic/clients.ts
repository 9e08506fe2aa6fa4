/** Names the client of a request, for limits: by its subject, or by its address if it is not signed in. */
import type { IncomingHttpHeaders } from 'node:http';
import { BlockList, isIP, isIPv6 } from 'node:net';
import type { Principal } from '../../access/principal.ts';

/** Whoever sent a request. */
export interface Sender {
  readonly principal: Principal;
  /** The IP address. */
  readonly address: string | undefined;
  /** The client's name for limits; undefined for a client without limits. */
  readonly client: string | undefined;
}

export const senderOf = (principal: Principal, address: string | undefined): Sender => ({
  principal,
  address,
  client: clientOf(principal, address),
});

/**
 * Addresses of this machine and of private networks. A proxy that TRUST_PROXY does not count usually has such an
 * address, and many users behind it.
 */
const privateNetworks = new BlockList();
privateNetworks.addSubnet('10.0.0.0', 8);
privateNetworks.addSubnet('100.64.0.0', 10);
privateNetworks.addSubnet('127.0.0.0', 8);
privateNetworks.addSubnet('169.254.0.0', 16);
privateNetworks.addSubnet('172.16.0.0', 12);
privateNetworks.addSubnet('192.168.0.0', 16);
privateNetworks.addSubnet('::1', 128, 'ipv6');
privateNetworks.addSubnet('fc00::', 7, 'ipv6');
privateNetworks.addSubnet('fe80::', 10, 'ipv6');

const unmapped = (address: string): string =>
  address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address;

export const isPrivateAddress = (address: string): boolean =>
  privateNetworks.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');

/**
 * The IP address in an entry of a proxy's header. Azure and CloudFront append the client's port, which changes with
 * each connection: `203.0.113.9:50123`, `[2001:db8::9]:50123`.
 * @returns undefined if the entry has no address
 */
export function addressIn(entry: string | undefined): string | undefined {
  if (entry === undefined || isIP(entry) !== 0) return entry;
  const address = entry.replace(/:\d{1,5}$/, '').replace(/^\[(.*)\]$/, '$1');
  return isIP(address) === 0 ? undefined : address;
}

const reportingHeaders = ['cf-connecting-ip', 'fly-client-ip', 'x-forwarded-for', 'x-real-ip', 'forwarded'];

/** The senders that proxies name, beginning with the client. A client can add any, so they must grant nothing. */
export const reportedAddresses = (headers: IncomingHttpHeaders): readonly string[] =>
  reportingHeaders
    .flatMap((name) => headers[name]?.toString().split(/[,;]/) ?? [])
    .flatMap((entry) => addressIn(entry.trim().replace(/^for=|"/gi, '')) ?? []);

/** @returns undefined for clients without limits: the admin, and anonymous clients in a private network */
export function clientOf({ subject, isAdmin }: Principal, address: string | undefined): string | undefined {
  if (isAdmin) return undefined;
  if (subject !== undefined) return `subject ${subject}`;
  if (address === undefined) return undefined;
  return isPrivateAddress(address) ? undefined : `address ${networkOf(unmapped(address))}`;
}

/** The first 64 bits of an IPv6 address, as clients can choose the others freely (RFC 4291, section 2.5.4). */
function networkOf(address: string): string {
  if (!isIPv6(address)) return address;
  const [before = [], after = []] = address.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].slice(0, 4).join(':');
}
