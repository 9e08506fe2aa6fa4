import { describe, expect, it } from 'vitest';
import { scopeOf } from '../../access/spoke-scope.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, defineCollections, int, reference, signedIn, string } from '../../definitions/language.ts';
import { siteOptions } from '../../definitions/site-options.ts';
import { unsafeRules } from '../../definitions/unsafe-rules.ts';
import type { ValueObject } from '../../replica/values/value.ts';

const sources = {
  menu: collection('Dish', { name: string() }),
  stores: collection('Store', { manager: string() }),
  orders: collection(
    'Order',
    {
      store: reference('stores', { reverse: 'orders' }),
      till: int(),
    },
    { access: { read: signedIn({ store: { is: { manager: { eq: claim('sub') } } } }) } },
  ),
};

const checked = (spokes: unknown) => checkDefinitions({ ...sources, [siteOptions]: { spokes } });

describe('S1: the option spokes', () => {
  it('gives each kind of spoke its collections, with the claims in their filters, and the ended sessions', () => {
    const { spokes } = checkDefinitions(
      defineCollections(sources, {
        spokes: { shop: { menu: { read: true }, orders: { where: { storeId: { eq: claim('store') } }, write: true } } },
      }),
    );

    expect(scopeOf(spokes, 'shop', { store: 7 })).toEqual([
      { collection: 'menu', filter: undefined, mayWrite: false },
      { collection: 'orders', filter: { kind: 'eq', path: ['store'], value: '7' }, mayWrite: true },
      { collection: '__endedSessions', filter: undefined, mayWrite: false },
    ]);
  });

  it('takes a claim in the filter of a collection that is defined in the same call', () => {
    const inline = defineCollections(
      { orders: collection('Order', { store: reference('orders') }) },
      { spokes: { shop: { orders: { where: { storeId: { eq: claim('store') } } } } } },
    );

    expect(checkDefinitions(inline).spokes?.get('shop')).toMatchObject([{ collection: 'orders', mayWrite: false }]);
  });

  it.each<[unknown, string]>([
    [{}, 'its scope must name at least one collection'],
    [['menu'], 'its scope must name at least one collection'],
    [{ menu: true }, 'menu: write { read: true }'],
    [{ menu: {} }, 'menu: write { read: true }'],
    [{ menu: { read: false } }, 'menu: read can only be true'],
    [{ menu: { write: signedIn } }, 'menu: write must be true or false'],
    [{ menu: { read: true, wehre: {} } }, 'menu: wehre is not an option: did you mean where?'],
    [{ menu: { where: undefined } }, 'menu: where is undefined'],
    [{ __attachmentKeys: { read: true } }, '__attachmentKeys: the link decides by itself'],
    [
      { orders: { where: { not: { store: { is: { manager: { eq: 'a' } } } } } } },
      'orders: where follows store to stores',
    ],
    [{ stores: { where: { or: [{ orders: { some: {} } }] } } }, 'stores: where follows orders to orders'],
  ])('refuses the scope %j', (shop, fault) => {
    expect(() => checked({ shop })).toThrow(`spoke "shop": ${fault}`);
  });

  it('lists all faults at once', () => {
    expect(() => checked({ 'a shop': { menu: {}, ordrs: {} } })).toThrow(/its name must.*\n.*menu: .*\n.*ordrs: /);
    expect(() => checked(['shop'])).toThrow('spokes must be an object');
  });

  it.each<[object, ValueObject, string]>([
    [
      { till: { eq: claim('till') } },
      {},
      'the token lacks the claim till, which spokes.shop.orders compares with till',
    ],
    [{ not: { till: { eq: claim('till') } } }, { till: null }, 'the token lacks the claim till'],
    [{ or: [{ till: { eq: 1 } }, { till: { eq: claim('a.b') } }] }, { a: {} }, 'the token lacks the claim a.b'],
    [{ till: { eq: claim('till') } }, { till: 'one' }, 'claim till does not fit spokes.shop.orders'],
    [{ till: { in: claim('tills') } }, { tills: 1 }, 'compares it with till as a list of int'],
    [{ till: { in: claim('tills') } }, { tills: [1, 'two'] }, 'claim tills does not fit'],
  ])('refuses a token whose claims do not fill the filter %j: %j', (where, claims, problem) => {
    const { spokes } = checked({ shop: { orders: { where } } });

    expect(() => scopeOf(spokes, 'shop', claims)).toThrow(problem);
  });

  it('refuses a kind of spoke that is not defined', () => {
    const { spokes } = checked({ shop: { menu: { read: true } } });

    expect(() => scopeOf(spokes, 'shops', {})).toThrow('the definitions have no spoke shops: did you mean shop?');
    expect(() => scopeOf(undefined, 'shop', {})).toThrow('the definitions have no spokes');
  });

  it('refuses a scope that lacks what the rules of its collections read', () => {
    const whole = { orders: { write: true }, stores: { read: true } };

    expect(unsafeRules(checked({ whole, till: { orders: { read: true } } }))).toEqual([
      expect.stringMatching(
        /^spoke "till": the rules of orders read stores, .*: add stores: \{ read: true \} to its scope$/,
      ),
    ]);
  });
});
