import { describe, expect, it } from 'vitest';
import { anonymous } from '../../../access/principal.ts';
import { clientOf } from '../../../server/traffic/clients.ts';

describe('a client', () => {
  it('is identified by its subject, whatever its address', () => {
    const ada = { ...anonymous, subject: 'ada' };
    expect([clientOf(ada, '203.0.113.7'), clientOf(ada, '127.0.0.1'), clientOf(ada, undefined)]).toEqual([
      'subject ada',
      'subject ada',
      'subject ada',
    ]);
  });

  it('never has the name of an address if it is signed in, whatever its subject is', () => {
    const address = clientOf(anonymous, '203.0.113.7');
    expect(clientOf({ ...anonymous, subject: address }, '203.0.113.8')).not.toBe(address);
  });

  it('is identified by its address if it is not signed in, or by its IPv6 network', () => {
    const addresses = [
      '203.0.113.7',
      '::ffff:203.0.113.7',
      '2001:db8:1:2:3:4:5:6',
      '2001:db8:1:2::9',
      '2001:db8::5',
      '2001:db8::1:2:3:4:5',
    ];
    expect(addresses.map((address) => clientOf(anonymous, address))).toEqual([
      'address 203.0.113.7',
      'address 203.0.113.7',
      'address 2001:db8:1:2',
      'address 2001:db8:1:2',
      'address 2001:db8:0:0',
      'address 2001:db8:0:1',
    ]);
  });

  it('has no limits as the admin, or in a private network, where many may share an address', () => {
    expect(clientOf({ ...anonymous, isAdmin: true }, '203.0.113.7')).toBeUndefined();
    const addresses = [
      '127.0.0.1',
      '::1',
      '::ffff:10.0.0.3',
      '172.17.0.1',
      '192.168.1.2',
      'fd00::1',
      'fe80::1',
      'fe80::1%eth0',
      '0:0:0:0:0:0:0:1',
      '::FFFF:a00:3',
      '100.64.0.1',
      undefined,
    ];
    expect(addresses.map((address) => clientOf(anonymous, address))).toEqual(addresses.map(() => undefined));
    expect(
      ['172.15.0.1', '172.32.0.1', '100.63.0.1', '100.128.0.1', 'fd::1'].map((address) => clientOf(anonymous, address)),
    ).not.toContain(undefined);
  });
});
