import { describe, expect, it } from 'vitest';
import {
  and,
  anyone,
  claim,
  collection,
  defineCollections,
  enumeration,
  float,
  int,
  json,
  not,
  path,
  reference,
  signedIn,
  string,
  through,
} from '../../definitions/language.ts';

import { faultOf, faultsOf } from './rule-faults.ts';

// Each line marked here is an error in an editor, too: the compiler complains about a mark without one.
describe('a rule that does not fit its collection is an error in the editor and at the start', () => {
  it('for a field that is not defined', () => {
    // @ts-expect-error
    const misspelt = faultOf({ read: anyone({ titel: { eq: 'a' } }) });
    expect(misspelt).toBe('access.read: the field titel is not defined: did you mean title?');
    // @ts-expect-error
    const second = faultOf({ read: [anyone, anyone({ titel: { eq: 'a' } })] });
    expect(second).toContain('access.read.1: the field titel');
    // @ts-expect-error
    const nested = faultOf({ read: anyone({ address: { citty: { eq: 'a' } } }) });
    expect(nested).toContain('address.citty is not defined: did you mean city?');
    // @ts-expect-error
    const combined = faultOf({ read: signedIn(and({ title: { eq: 'a' } }, not({ ownr: { eq: 'a' } }))) });
    expect(combined).toContain('ownr is not defined: did you mean owner?');
    // @ts-expect-error
    const member = faultOf({ read: signedIn({ or: [{ ownr: { eq: 'a' } }] }) });
    expect(member).toContain('ownr is not defined');
    // @ts-expect-error
    const side = faultOf({ update: signedIn({ before: true, after: { ownr: { eq: 'a' } } }) });
    expect(side).toContain('access.update: the field ownr is not defined');
  });

  it('for a value or a comparison that does not fit the field', () => {
    // @ts-expect-error
    const value = faultOf({ read: anyone({ title: { eq: 5 } }) });
    expect(value).toBe('access.read: title.eq: is defined as a string: give a string or null, not 5');
    // @ts-expect-error
    const item = faultOf({ read: anyone({ rating: { in: ['a'] } }) });
    expect(item).toBe('access.read: rating.in: is defined as an int: give an integer of 32 bits or null, not a string');
    // @ts-expect-error
    const comparison = faultOf({ read: anyone({ title: { equals: 'a' } }) });
    expect(comparison).toContain('title.equals is not a comparison: choose from eq, ne, ');
    // @ts-expect-error
    const untyped = faultOf({ read: anyone({ members: { exists: true } }) });
    expect(untyped).toContain("members is a map and has no typed filter: write path('members')");
    // @ts-expect-error
    const reference = faultOf({ read: anyone({ owner: { is: { name: { eq: 'a' } } } }) });
    expect(reference).toContain('owner.is: a rule follows only a field that is a reference');
  });

  it('for a key or a value in a path', () => {
    // @ts-expect-error
    const first = faultOf({ read: signedIn(path('membrs', claim('sub')).exists()) });
    expect(first).toContain('the field membrs is not defined: did you mean members?');
    // @ts-expect-error
    const inner = faultOf({ read: signedIn(path('address', 'place', 'lat').gt(4)) });
    expect(inner).toContain('address.place.lat is not defined');
    // @ts-expect-error
    const below = faultOf({ read: signedIn(path('title', 'a').exists()) });
    expect(below).toContain('title is a string, which has no members');
    // @ts-expect-error
    const chosen = faultOf({ read: signedIn(path('address', claim('a')).exists()) });
    expect(chosen).toContain('address has named fields, among which no claim can choose');
    // @ts-expect-error
    const value = faultOf({ read: signedIn(path('members', claim('sub')).eq('a')) });
    expect(value).toContain("members.claim('sub').eq: is defined as a boolean");
    // @ts-expect-error
    const untested = faultOf({ read: signedIn(path('title')) });
    expect(untested).toContain('path(title) needs a test, such as .eq(true)');
  });

  it('for an action, and for the fields of only', () => {
    // @ts-expect-error
    const action = faultOf({ reed: anyone });
    expect(action).toBe('access.reed is not an action: did you mean read?');
    // @ts-expect-error
    const counted = faultOf({ update: signedIn(true, { only: { increment: ['like'] } }) });
    expect(counted).toContain('the field like is not defined: did you mean likes?');
    // @ts-expect-error
    const nested = faultOf({ update: signedIn(true, { only: { set: ['address.cit'] } }) });
    expect(nested).toContain('address.cit is not defined');
    // @ts-expect-error
    const operation = faultOf({ update: signedIn(true, { only: { sett: ['title'] } }) });
    expect(operation).toContain('only.sett is not an operation: did you mean set?');
    // @ts-expect-error
    const ofSet = faultOf({ update: signedIn(true, { only: { add: ['title'] } }) });
    expect(ofSet).toContain('only.add is not an operation: set allows add and discard too');
    // @ts-expect-error
    const all = faultOf({ read: true });
    expect(all).toContain("access.read: a rule must be anyone, signedIn or role('name')");
  });

  it('for a value that an enumeration does not have', () => {
    const status = enumeration('Status', ['DRAFT', 'DONE']);
    // @ts-expect-error
    const value = collection('Note', { status }, { access: { read: anyone({ status: { eq: 'DON' } }) } });
    expect(faultsOf({ notes: value }).join()).toContain('status.eq: is defined as an enumeration');
  });

  it('for the fields of another document only at the start', () => {
    const projects = collection('Project', { name: string() });
    const notes = (name: string) =>
      collection(
        'Note',
        { project: reference('projects') },
        { access: { read: anyone({ project: { is: { [name]: { eq: 'a' } } }, projectId: { exists: true } }) } },
      );
    expect(faultsOf({ notes: notes('name'), projects })).toEqual([]);
    expect(faultsOf({ notes: notes('nam'), projects }).join()).toContain(
      'the field nam is not defined: did you mean name?',
    );
  });

  it('for a reference to a collection that is not defined', () => {
    const notes = collection('Note', { project: reference('project') });
    // @ts-expect-error
    const misspelt = defineCollections({ notes, projects: collection('Project', { name: string() }) });
    expect(faultsOf(misspelt).join()).toContain('there is no collection project: did you mean projects?');
    expect(faultsOf(defineCollections({ notes, project: collection('P', { name: string() }) }))).toEqual([]);
  });

  it('for a misspelt reference, and not for the rules that follow it', () => {
    const access = { read: signedIn({ project: { is: { name: { eq: 'Atlas' } } } }) };
    const notes = collection('Note', { project: reference('project') }, { access });
    // @ts-expect-error
    const misspelt = defineCollections({ notes, projects: collection('Project', { name: string() }) });
    expect(faultsOf(misspelt)).toEqual([expect.stringContaining('there is no collection project')]);
  });

  it('for an invalid collection, and not for the references to it', () => {
    const sightings = collection('Sighting', { species: reference('species') });
    const species = collection('Species', { name: string() });
    expect(faultsOf(defineCollections({ sightings, species }))).toEqual([expect.stringContaining('allSpecies')]);
  });

  it('for a collection or a field of a scope that is not defined', () => {
    const notes = collection('Note', { title: string() });
    // @ts-expect-error
    const unknown = defineCollections({ notes }, { spokes: { shop: { note: { read: true } } } });
    expect(faultsOf(unknown)).toEqual(['spoke "shop": note: the collection is not defined: did you mean notes?']);
    // @ts-expect-error
    const misspelt = defineCollections({ notes }, { spokes: { shop: { notes: { where: { titel: { eq: 'a' } } } } } });
    expect(faultsOf(misspelt)).toEqual(['spoke "shop": notes: the field titel is not defined: did you mean title?']);
  });

  it('for an option that the field does not have', () => {
    // @ts-expect-error
    const unique = json({ unique: true });
    expect(faultsOf({ notes: collection('Note', { unique }) }).join()).toContain('unique is not an option of');
    // @ts-expect-error
    const short = int({ minLength: 1 });
    expect(faultsOf({ notes: collection('Note', { short }) }).join()).toContain('minLength is not an option of an int');
  });

  it('for a misspelt field within through, and for through in a read rule', () => {
    // @ts-expect-error
    const misspelt = faultOf({ update: through(['edit'], signedIn({ titel: { eq: 'a' } })) });
    expect(misspelt).toContain('the field titel is not defined');
    // @ts-expect-error
    expect(faultOf({ read: through(['edit'], signedIn) })).toContain('through is for create, update, remove');
  });

  it('for a field that is granted by a filter alone', () => {
    // @ts-expect-error
    const filtered = float({ read: { title: { eq: 'a' } } });
    expect(faultsOf({ notes: collection('Note', { cost: filtered }) })).toEqual([
      `collection "notes", field cost: read: a rule must begin with anyone, signedIn or role('name')`,
    ]);
  });
});
