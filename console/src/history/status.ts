/** Whether the site keeps history, and what that means for a removal. */
import type { Api } from '../api/client.ts';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';

interface HistoryStatus {
  readonly days: number;
  readonly keptBytes: number;
  readonly completeSince: string;
}

const statusQuery = operation<{ historyStatus: HistoryStatus | null }>(
  'query ConsoleHistoryStatus { historyStatus { days keptBytes completeSince } }',
);

/** `status` is null while history is off, and undefined until that is known. */
export function useHistoryStatus() {
  const { data, ...rest } = useRequest(statusQuery, {}, { asAdmin: true });
  return { status: data?.historyStatus, ...rest };
}

export const daysOf = ({ days }: HistoryStatus): string => `${days} ${days === 1 ? 'day' : 'days'}`;

export const howToTurnOn = 'Add history: { days: 30 } to the options of defineCollections';

/** The last sentence of the question before a removal. */
export async function wayBack(api: Api): Promise<string> {
  const status = (await api.request(statusQuery, {}).catch(() => undefined))?.historyStatus;
  if (status === undefined) return 'You can undo it only if the site keeps history.';
  if (status === null) return `It cannot be undone, because history is off. ${howToTurnOn} to turn it on.`;
  return `You can undo it on the page History for up to ${daysOf(status)}.`;
}
