/** Runs a collection's live query below its table, as an app would send it. */
import { Anchor, CloseButton, Code, Group, Text, Title } from '@mantine/core';
import { useMemo } from 'react';
import { useLive, useRequest } from '../api/hooks.ts';
import { JsonView } from '../components/json.tsx';
import { Failure, Loading } from '../components/states.tsx';
import { type Example, graphiqlUrl, isLive } from './calls.ts';
import { endpoint, examplesQuery } from './examples.ts';
import classes from './live-query.module.css';

/** The first rows of an unsorted table, which the user can edit without a search. */
const firstRows = { first: 3, orderBy: undefined };

/** A region that scrolls must take the focus, for the keyboard. */
const scrolling = (name: string) => ({ tabIndex: 0, 'aria-label': name });

export function LiveQuery({ collection, onClose }: { readonly collection: string; onClose(): void }) {
  const { data, error, reload } = useRequest(examplesQuery, { collection }, { asAdmin: true });
  const found = data?.replica.inspection.examples.find(isLive);
  const example = found && { ...found, variables: JSON.stringify({ ...JSON.parse(found.variables), ...firstRows }) };
  return (
    <section aria-label="Live query" className={classes.panel}>
      <Group gap="sm" wrap="nowrap">
        <Title order={2}>Live query</Title>
        <Text c="dimmed" visibleFrom="sm">
          Edit one of the first {firstRows.first} documents, and the result follows.
        </Text>
        <Anchor ml="auto" target="_blank" href={example && graphiqlUrl(example, endpoint)}>
          Open in GraphiQL
        </Anchor>
        <CloseButton aria-label="Close the live query" onClick={onClose} />
      </Group>
      {error && <Failure error={error} onRetry={reload} />}
      {example && <Running example={example} />}
    </section>
  );
}

function Running({ example: { query, variables } }: { readonly example: Example }) {
  const subscription = useMemo(() => ({ text: query }), [query]);
  const { data, error, isLoading, reload } = useLive(subscription, JSON.parse(variables));
  return (
    <div className={classes.panes}>
      <section {...scrolling('Result')}>
        {error && <Failure error={error} onRetry={reload} />}
        {isLoading && <Loading what="the result" />}
        {data !== undefined && <JsonView value={data} />}
      </section>
      <section {...scrolling('Operation')}>
        <Code block>{`${query}\n# ${variables}`}</Code>
      </section>
    </div>
  );
}
