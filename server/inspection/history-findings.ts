/** What `doctor` says about the history. */
import type { Definitions } from '../../definitions/definitions.ts';
import { dayMilliseconds } from '../../replica/values/time-zones.ts';
import type { HistoryStatus } from '../../replica/versions.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { advice, counted, good } from './findings.ts';

const historyIsOff: Finding = advice(
  'The site keeps no history, so a wrong write cannot be undone: add history: { days: 30 } to the options of defineCollections',
);

export const judgeHistoryRules = (definitions: Definitions): readonly Finding[] =>
  definitions.history ? [...missingRules(definitions), ...feedsBesideRules(definitions)] : [historyIsOff];

/** Warns of a feed beside the rule `access.history`: a feed shows former values too, under a rule of its own. */
function feedsBesideRules(definitions: Definitions): readonly Finding[] {
  return (definitions.sinks ?? []).flatMap(({ name, collections, read }) => {
    const isLimited = (collection: string) =>
      definitions
        .get(collection)
        ?.access?.history?.every(({ grantee, where }) => where !== undefined || grantee.to === 'roles');
    const limited = collections.filter(isLimited);
    if (read === undefined || read.to === 'roles' || limited.length === 0) return [];
    return advice(
      `The sink ${name} shows its readers former values of ${limited.join(', ')}, whatever access.history says: give its option read a role, or take these collections out`,
    );
  });
}

function missingRules({ collections, otherRules }: Definitions): readonly Finding[] {
  const names = [...collections, { name: 'otherCollections', access: otherRules }]
    .filter(({ access }) => access !== undefined && access.read.length > 0 && access.history === undefined)
    .map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    advice(
      `All readers of ${names.join(', ')} see former values, and signed-in readers see who wrote them: say who may with access.history, such as history: role('editor'), or history: [] for the admin alone`,
    ),
  ];
}

const fullShare = 0.9;

export function judgeHistory(status: HistoryStatus | undefined, now: number): readonly Finding[] {
  if (status === undefined) return [];
  const { versions, bytes, keptBytes, keptMilliseconds, completeSince } = status;
  const size = `${counted(versions, 'version')} in ${(bytes / 1e6).toFixed(1)} of ${(keptBytes / 1e6).toFixed(1)} MB`;
  const text = `The history has ${size}, back to ${new Date(completeSince).toISOString()}`;
  if (bytes < fullShare * keptBytes || now - completeSince > fullShare * keptMilliseconds) return [good(text)];
  return [
    advice(`${text}, which is less than ${counted(keptMilliseconds / dayMilliseconds, 'day')}: raise history.bytes`),
  ];
}
