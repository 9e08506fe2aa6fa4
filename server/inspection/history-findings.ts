/** What `doctor` says about the history. */
import type { Definitions } from '../../definitions/definitions.ts';
import { dayMilliseconds } from '../../replica/values/time-zones.ts';
import type { HistoryStatus } from '../../replica/versions.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { advice, counted, good } from './findings.ts';

const historyIsOff: Finding = advice(
  'The site keeps no history, so a wrong write cannot be undone: add history: { days: 30 } to the options of defineCollections',
);

export const judgeHistoryOption = ({ history }: Definitions): readonly Finding[] => (history ? [] : [historyIsOff]);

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
