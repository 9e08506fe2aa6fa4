/** The commands of `tideline refused`. Each asks first, says how it ended, and resolves to whether it was sent. */
import { useApi } from '../api/api.tsx';
import { operation } from '../api/operation.ts';
import { confirm } from '../components/confirm.tsx';
import { formatCount } from '../components/formats.ts';
import { notify } from '../components/notify.ts';

export interface Chosen {
  readonly ids?: readonly string[];
  readonly until?: string | undefined;
}

const dismissal = operation<{ count: number }, Chosen>(
  `mutation ConsoleDismissRefusedWrites($ids: [ID!], $until: DateTime) {
    count: dismissRefusedWrites(ids: $ids, until: $until)
  }`,
);

interface Applied {
  readonly applied: number;
  readonly remaining: number;
  readonly failedId: string | null;
  readonly problem: string | null;
}

const application = operation<{ outcome: Applied }, Chosen>(
  `mutation ConsoleApplyRefusedWrites($ids: [ID!], $until: DateTime) {
    outcome: applyRefusedWrites(ids: $ids, until: $until) { applied remaining failedId problem }
  }`,
);

export function useRefusedCommands(isHub: boolean) {
  const api = useApi();

  async function apply(chosen: Chosen, what: string): Promise<boolean> {
    const message =
      'The hub merges the values in spite of its reason to refuse them, the oldest write first. Values that were written later stay.';
    if (!(await confirm({ title: `Apply ${what}?`, message, action: 'Apply', isDangerous: false }))) return false;
    try {
      let all = 0;
      let last: Applied;
      do {
        last = (await api.request(application, chosen)).outcome;
        all += last.applied;
      } while (last.remaining > 0 && last.problem === null);
      const done = `Applied ${formatCount(all, 'refused write')}`;
      if (last.problem === null) notify(done);
      else notify(`${done}, and stopped at ${last.failedId}`, last.problem);
    } catch (failure) {
      notify('Not all writes were applied', failure);
    }
    return true;
  }

  async function dismiss(chosen: Chosen, what: string): Promise<boolean> {
    const message = isHub
      ? 'The values are deleted, here and at the spoke. This cannot be undone.'
      : 'This site no longer lists what you dismiss. The hub keeps it for its own operator.';
    if (!(await confirm({ title: `Dismiss ${what}?`, message, action: 'Dismiss' }))) return false;
    try {
      let [all, last] = [0, 0];
      do {
        last = (await api.request(dismissal, chosen)).count;
        all += last;
      } while (last > 0 && chosen.until !== undefined);
      notify(`Dismissed ${formatCount(all, 'refused write')}`);
    } catch (failure) {
      notify('The dismissal failed', failure);
    }
    return true;
  }

  return { apply, dismiss };
}
