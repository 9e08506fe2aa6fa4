/** Makes the sockets of a connection. They share a dialer, which remembers what has worked on this network. */
import { Socket, type SocketOptions } from './socket.ts';
import { Dialer, type DialerOptions } from './wires/dialer.ts';

export type NewSocket = (options: Omit<SocketOptions, 'dialer'>) => Socket;

export function socketsOf(dialing: DialerOptions): NewSocket {
  const dialer = new Dialer(dialing);
  return (options) => new Socket({ ...options, dialer });
}
