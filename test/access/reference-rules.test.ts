/** Random rules that follow references, compared with a naive evaluation in three values. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { GuardedWriter } from '../../access/guarded-writer.ts';
import { rightsByRules } from '../../access/rules.ts';
import { SampleDocuments } from '../../cli/access/access-trial.ts';
import { ForbiddenError } from '../../common/errors.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { anyone, claim, collection, reference, string } from '../../definitions/language.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { scaled } from '../seed.ts';
import { person } from './rights.ts';

type Tree =
  | { readonly kind: 'owner'; readonly claim: 'sub' | 'missing' }
  | { readonly kind: 'not' | 'is'; readonly one: Tree }
  | { readonly kind: 'and' | 'or'; readonly one: Tree; readonly other: Tree };

interface Folder {
  readonly owner: string;
  /** May lead to the folder itself, to none, or be of another type. */
  readonly parent?: string | number | null;
}

const { tree } = fc.letrec<{ tree: Tree }>((tie) => ({
  tree: fc.oneof(
    { maxDepth: 3, depthIdentifier: 'tree' },
    fc.record({ kind: fc.constant('owner'), claim: fc.constantFrom('sub', 'sub', 'missing') }),
    { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('not', 'is', 'is'), one: tie('tree') }) },
    fc.record({ kind: fc.constantFrom('and', 'or'), one: tie('tree'), other: tie('tree') }),
  ),
}));

const folder = fc.record(
  { owner: fc.constantFrom('ann', 'bob'), parent: fc.constantFrom('0', '1', '2', '3', 'gone', 1, null) },
  { requiredKeys: ['owner'] },
);

function conditionOf(node: Tree): object {
  if (node.kind === 'owner') return { owner: { eq: claim(node.claim) } };
  if ('other' in node) return { [node.kind]: [conditionOf(node.one), conditionOf(node.other)] };
  return node.kind === 'not' ? { not: conditionOf(node.one) } : { parent: { is: conditionOf(node.one) } };
}

/** 1 is true for Ann, 0 false, and 0.5 unknown. @param all by `_id` */
function truthOf(node: Tree, judged: Folder, all: readonly Folder[]): number {
  if (node.kind === 'owner') return node.claim === 'missing' ? 0.5 : Number(judged.owner === 'ann');
  if ('other' in node) {
    const truths = [node.one, node.other].map((member) => truthOf(member, judged, all));
    return node.kind === 'and' ? Math.min(...truths) : Math.max(...truths);
  }
  if (node.kind === 'not') return 1 - truthOf(node.one, judged, all);
  const parent = all.find((_, id) => String(id) === judged.parent);
  return parent === undefined ? 0 : truthOf(node.one, parent, all);
}

function isAllowed(write: () => unknown): boolean {
  try {
    write();
    return true;
  } catch (error) {
    if (error instanceof ForbiddenError) return false;
    throw error;
  }
}

const noCounters = () => false;

function writerOver(all: readonly Folder[], access: object): GuardedWriter {
  const fields = { owner: string(), parent: reference('folders') };
  const definitions = checkDefinitions({ folders: collection('Folder', fields, { access }) });
  const documents = new SampleDocuments();
  for (const [id, one] of all.entries()) documents.add('folders', String(id), { ...one }, noCounters);
  return new GuardedWriter(documents, rightsByRules(definitions)(person('ann')), 'ann');
}

it('a rule allows the same documents one by one as in a list, to read and to remove', async () => {
  await fc.assert(
    fc.property(tree, fc.array(folder, { minLength: 4, maxLength: 4 }), (rule, all) => {
      const ids = all.map((_, id) => String(id));
      const allowed = all.flatMap((one, id) => (truthOf(rule, one, all) === 1 ? String(id) : []));
      const reader = writerOver(all, { read: anyone(conditionOf(rule)) });
      const remover = writerOver(all, { read: anyone, remove: anyone(conditionOf(rule)) });
      const remove = (id: string) => atOnce(remover.remove('folders', id, checkDefinitions({})));

      expect({
        oneByOne: ids.filter((id) => reader.get('folders', id) !== undefined),
        listed: [...reader.matching('folders', undefined)].flat().map(({ id }) => id),
        removed: ids.filter((id) => isAllowed(() => remove(id))),
      }).toEqual({ oneByOne: allowed, listed: allowed, removed: allowed });
    }),
    { numRuns: scaled(2_000) },
  );
});
