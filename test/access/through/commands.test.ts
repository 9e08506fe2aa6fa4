/** What `tideline check` and `tideline test-access` make of `through`. */
import { describe, expect, it } from 'vitest';
import { exposureOf } from '../../../access/exposure.ts';
import { checkTable } from '../../../cli/access/access-table.ts';
import { accessChanges } from '../../../cli/check/access-changes.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, role, signedIn, through } from '../../../definitions/language.ts';
import { forum } from './forum.ts';

describe('check', () => {
  interface Rules {
    readonly update?: unknown;
    readonly write?: unknown;
  }

  function changesBetween(before: Rules, after: Rules) {
    const definitionsOf = ({ update, write }: Rules) =>
      checkDefinitions({
        topics: collection('Topic', { score: counter(Object({ write })) }, { access: Object({ update }) }),
      });
    // The server sends its exposure as JSON.
    const exposure = JSON.parse(JSON.stringify(exposureOf(definitionsOf(before), [])));
    return accessChanges(exposure, new Map(), definitionsOf(after)).map(
      ({ effect, plural, field, what }) => `${effect}: ${plural}${field ? `.${field}` : ''} ${what}`,
    );
  }

  const vote = through(['vote'], signedIn);
  const both = through(['vote', 'boost'], signedIn);
  const more = 'wider: topics may be updated by more users or mutations than before';

  it.each<[Rules, Rules, string[]]>([
    [{ update: vote }, { update: vote }, []],
    [{ update: role('editor') }, { update: signedIn }, []],
    [{ update: role('editor') }, { update: [role('editor'), vote] }, []],
    [{ update: both }, { update: vote }, []],
    [{ update: vote }, {}, []],
    [{ update: signedIn }, { update: vote }, ['twoSteps: topics must be updated through the mutation vote']],
    [{}, { write: vote }, ['twoSteps: topics.score must be written through the mutation vote']],
    [{ update: vote }, { update: signedIn }, ['wider: topics may be updated without the mutation vote']],
    [{ update: vote }, { update: [vote, signedIn] }, ['wider: topics may be updated without the mutation vote']],
    [{ write: both }, {}, ['wider: topics.score may be written without the mutation vote or boost']],
    [{ update: vote }, { update: both }, [more]],
    [{ update: through(['vote'], role('editor')) }, { update: vote }, [more]],
  ])('compares the ways of writing in two deploys (%#)', (before, after, expected) => {
    expect(changesBetween(before, after)).toEqual(expected);
  });
});

describe('test-access', () => {
  const documents = 'documents: { topics: { t: { score: 0 } }, votes: { v: { voter: ann } } }';
  const faultsOf = (tests: string) => checkTable(`${documents}\ntests:${tests}`, checkDefinitions(forum())).faults;

  it('judges the lines of a test as writes of its mutation, or else of a generated one', () => {
    const tests = `
  - as: ann
    through: vote
    may:
      - create votes/new: { voter: ann }
      - update topics/t: { increment: { score: 1 } }
    may not:
      - create votes/new: { voter: bob }
      - remove votes/v
  - as: ann
    through: unvote
    may: [remove votes/v]
  - as: ann
    may not:
      - create votes/new: { voter: ann }
      - update topics/t: { increment: { score: 1 } }
      - remove votes/v`;
    expect(faultsOf(tests)).toEqual([]);
  });

  it('names the mutation that a line needs, and a misspelt one', () => {
    const tests = `
  - { as: ann, through: vote, may: [remove votes/v] }
  - { as: ann, through: unvoet, may not: [remove votes/v] }`;
    expect(faultsOf(tests)).toEqual([
      { line: 3, problem: 'ann may remove votes/v through vote: access.remove holds only through the mutation unvote' },
      { line: 4, problem: 'no rule names the mutation unvoet: did you mean unvote?' },
    ]);
  });
});
