/** The failed and denied requests at all replicas. */
import { Alert, Button, Group, NativeSelect } from '@mantine/core';
import { CircleCheck, SearchX } from 'lucide-react';
import { useState } from 'react';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { formatCount } from '../components/formats.ts';
import { Page, Section } from '../components/page.tsx';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { useAddress } from '../data/address.ts';
import { Rows } from '../site/rows.tsx';
import { codeOf, type Failed, FailureRow, senderOf } from './failure-row.tsx';

type Lists = readonly { readonly replica: string; readonly requests: readonly Failed[] | null }[];

const failures = operation<{ replica: { inspection: { failures: Lists } } }>(`query ConsoleFailures {
  replica {
    inspection {
      failures {
        replica
        requests {
          count firstAt lastAt subject roles isAdmin address code route kind operation fields collection
          denial { action field rules { name text problem } }
        }
      }
    }
  }
}`);

const filters = [
  { parameter: 'who', label: 'Who', all: 'Everybody', of: senderOf },
  { parameter: 'code', label: 'Code', all: 'All codes', of: codeOf },
  { parameter: 'collection', label: 'Collection', all: 'All collections', of: ({ collection }: Failed) => collection },
];

const description =
  'Failed and denied requests of the last day, at all running replicas. The list has names, and none of their values.';

export default function FailuresPage() {
  const { data, error, isLoading, reload } = useRequest(failures, {}, { asAdmin: true });
  // The other replicas take a moment to answer.
  const [stale, setStale] = useState<unknown>();
  const refresh = () => {
    setStale(data);
    reload();
  };
  const button = (
    <Button variant="default" loading={isLoading || (data === stale && !error)} onClick={refresh}>
      Refresh
    </Button>
  );
  return (
    <Page title="Failed requests" description={description} actions={button}>
      {error && <Failure error={error} onRetry={reload} />}
      {isLoading && <Loading what="the failed requests" />}
      {data && <List lists={data.replica.inspection.failures} />}
    </Page>
  );
}

function List({ lists }: { readonly lists: Lists }) {
  const [parameters, change] = useAddress();
  const all = lists
    .flatMap(({ replica, requests }) => (requests ?? []).map((failed, place) => ({ failed, replica, place })))
    .sort((one, other) => Date.parse(other.failed.lastAt) - Date.parse(one.failed.lastAt));
  const shown = all.filter(({ failed }) =>
    filters.every(({ parameter, of }) => !parameters.has(parameter) || of(failed) === parameters.get(parameter)),
  );
  const silent = lists.flatMap(({ replica, requests }) => (requests === null ? replica : []));
  const choices = filters.map(({ parameter, label, all: words, of }) => {
    const value = parameters.get(parameter) ?? '';
    const values = new Set([value, ...all.map(({ failed }) => of(failed) ?? '')].filter(Boolean).sort());
    return (
      <NativeSelect
        key={parameter}
        size="xs"
        w={170}
        aria-label={label}
        data={[{ value: '', label: words }, ...values]}
        value={value}
        onChange={({ target }) => change({ [parameter]: target.value || undefined }, { replace: true })}
      />
    );
  });
  return (
    <>
      {silent.length > 0 && (
        <Alert color="orange" role="note" title="This list is not complete">
          No answer came from {silent.join(', ')}. A replica that is running shows its requests in its own console.
        </Alert>
      )}
      <Section title={formatCount(shown.length, 'failure')} actions={<Group gap="xs">{choices}</Group>} flush>
        {all.length === 0 && <Empty icon={CircleCheck} title="No request has failed" />}
        {all.length > 0 && shown.length === 0 && <Empty icon={SearchX} title="No failure matches" />}
        <Rows>
          {shown.map(({ failed, replica, place }) => (
            <FailureRow key={`${replica} ${place}`} failed={failed} replica={lists.length > 1 ? replica : undefined} />
          ))}
        </Rows>
      </Section>
    </>
  );
}
