/** What the site option `api` changes for clients. */
import type { GraphQLSchema } from 'graphql';
import { narrowedNote, ownFieldsNote } from '../../schema/app-schema.ts';
import { becomesNonNull, type Change } from './definition-changes.ts';
import type { Finding } from './stored-findings.ts';

const isNarrowed = ({ description }: GraphQLSchema): boolean => description?.endsWith(narrowedNote) === true;

const hasOnlyOwnFields = ({ description }: GraphQLSchema): boolean => description?.includes(ownFieldsNote) === true;

function generatedChange(wasOff: boolean): Change {
  const place = { plural: 'api', field: 'generated' };
  if (wasOff) return { ...place, effect: 'wider', what: 'is on, and users get the generated fields' };
  const steps = [
    '1. Let no client of a user name a generated field, or use the JSON API or the adapters for TanStack DB and RxDB.',
    '2. Deploy this change when no older client is in use, and devices have sent their queued mutations.',
  ];
  return { ...place, effect: 'twoSteps', what: 'is off, and users lose the generated fields', steps };
}

/** @param before as the admin sees it, like `after` */
export function genericChanges(before: GraphQLSchema, after: GraphQLSchema): readonly Change[] {
  if (hasOnlyOwnFields(before) !== hasOnlyOwnFields(after)) return [generatedChange(hasOnlyOwnFields(before))];
  if (isNarrowed(before) === isNarrowed(after)) return [];
  const place = { plural: 'api', field: 'generic' };
  if (isNarrowed(before)) return [{ ...place, effect: 'wider', what: 'is on, and users get the generic fields' }];
  const steps = [
    '1. Let no client of a user name a generic field, such as documents. The adapters and tideline/client may go on.',
    '2. Deploy this change when no older client is in use.',
  ];
  return [{ ...place, effect: 'twoSteps', what: 'is off, and users lose the generic fields', steps }];
}

const fillingSteps = [
  'If one value suits the documents that have none, give the field that default. Otherwise:',
  '1. Deploy the field without required, or with api: { nonNull: false }, and give these documents a value.',
  '2. Deploy this change.',
];

/** A field that becomes non-null breaks no client, but it must not take documents out of their lists unnoticed. */
export const withLeftOutDocuments = (changes: readonly Change[], findings: readonly Finding[]): readonly Change[] =>
  changes.map((change) => {
    const isConcerned = ({ plural, field, isLeftOut }: Finding) =>
      isLeftOut && plural === change.plural && (field === change.field || change.what === becomesNonNull.what);
    const isHarmless = change.effect !== 'additive' || !findings.some(isConcerned);
    return isHarmless ? change : { ...change, effect: 'twoSteps', steps: fillingSteps };
  });
