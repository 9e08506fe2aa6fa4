/** The proofs by which `tideline check` takes a rule for no wider, against the plain model of rules. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formulaOfRules, implies } from '../../access/formulas.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { anyone } from '../../definitions/language.ts';
import { truthOf } from './naive-rules.ts';
import { condition, fields, principal, things } from './random-rules.ts';

function formulaOf(where: object) {
  const definitions = checkDefinitions({
    things: things({}, { read: [anyone(where)], create: [], update: [], remove: [] }),
  });
  return formulaOfRules(definitions.get('things')?.access?.read ?? []);
}

/** Two random conditions hardly ever imply each other, but their combinations do. */
const combinationsOf = (one: object, other: object): readonly object[] =>
  [one, { and: [one, other] }, { or: [other, one] }].flatMap((where) => [
    where,
    { not: where },
    { parent: { is: where } },
    { children: { some: where } },
    { children: { none: where } },
  ]);

it('a rule implies itself, and implies another only if that one shows all that it shows', async () => {
  const law = fc.property(
    condition,
    condition,
    fc.tuple(fields, fields, fields),
    principal,
    (one, other, stored, { claims }) => {
      const all = ['ann', 'bob', 'cy'].map((_id, place) => ({ ...stored[place], _id }));
      const rules = combinationsOf(one, other).map((where) => ({
        formula: formulaOf(where),
        shown: all.filter((document) => truthOf(where, document, claims, all) === true).map(({ _id }) => _id),
      }));

      for (const narrow of rules) {
        const implied = rules.filter((wide) => implies(narrow.formula, wide.formula));
        expect(implied).toContain(narrow);
        for (const wide of implied) expect(wide.shown).toEqual(expect.arrayContaining(narrow.shown));
      }
    },
  );

  await fc.assert(law);
});
