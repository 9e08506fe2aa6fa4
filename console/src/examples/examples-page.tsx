/** The usual operations of a collection, to copy or to run in GraphiQL. */
import { Alert, Box, Button, Code, Group, NativeSelect, SegmentedControl, SimpleGrid, Text } from '@mantine/core';
import { ArrowUpRight, CodeXml } from 'lucide-react';
import { useRequest } from '../api/hooks.ts';
import { Copy } from '../components/copy.tsx';
import { Page, Section } from '../components/page.tsx';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { useAddress } from '../data/address.ts';
import { useCollectionNames } from '../data/collections.ts';
import { clientCall, clientSetup, curlCall, type Example, graphiqlUrl, variablesOf } from './calls.ts';
import { endpoint, examplesQuery } from './examples.ts';

const description = `Operations to copy. The writes share one document, “example”.${
  endpoint.needsToken ? ' In GraphiQL, add your token under Headers.' : ''
}`;

export default function ExamplesPage() {
  const [parameters, change] = useAddress();
  const { names, usual, ...listed } = useCollectionNames();
  const collection = parameters.get('collection') ?? usual;
  const { data, error, isLoading, reload } = useRequest(examplesQuery, { collection }, { skip: collection === '' });
  const examples = data?.replica.inspection.examples ?? [];
  const isForAdmin = examples.some((example) => example.isForAdmin);
  const forms = isForAdmin ? ['GraphQL', 'curl'] : ['GraphQL', 'tideline/client', 'curl'];
  const form = forms.find((name) => name === parameters.get('as')) ?? 'GraphQL';
  const choices = collection !== '' && (
    <>
      <NativeSelect
        aria-label="Collection"
        maw={240}
        data={[...new Set([...(names ?? []), collection])]}
        value={collection}
        onChange={({ target }) => change({ collection: target.value })}
      />
      <SegmentedControl
        aria-label="Form"
        data={forms}
        value={form}
        onChange={(as) => change({ as }, { replace: true })}
      />
    </>
  );
  return (
    <Page title="API" description={description} actions={choices}>
      {(error ?? listed.error) && <Failure error={error ?? listed.error} onRetry={error ? reload : listed.reload} />}
      {(isLoading || listed.isLoading) && <Loading what="the operations" />}
      {names && collection === '' && (
        <Empty icon={CodeXml} title="This site has no collection yet">
          Import a file or define a collection, and its operations appear here.
        </Empty>
      )}
      {isForAdmin && (
        <Alert color="orange" role="note" title="Only the admin can send these operations">
          Users reach this collection once it has a definition without <code>api: false</code>.
        </Alert>
      )}
      {form === 'tideline/client' && (
        <Section title="Connect">
          <Snippet name="Code" text={clientSetup(endpoint)} />
        </Section>
      )}
      {examples.map((example) => (
        <Operation key={example.title} example={example} form={form} />
      ))}
    </Page>
  );
}

function Operation({ example, form }: { readonly example: Example; readonly form: string }) {
  const link = (
    <Button
      component="a"
      href={graphiqlUrl(example, endpoint)}
      target="_blank"
      variant="default"
      size="xs"
      rightSection={<ArrowUpRight size={14} aria-hidden />}
    >
      Open in GraphiQL
    </Button>
  );
  return (
    <Section title={example.title} description={example.notes.join(' ')} actions={link}>
      {form === 'GraphQL' && (
        <SimpleGrid cols={{ base: 1, sm: 2 }}>
          <Snippet name="Operation" text={example.query} />
          <Snippet name="Variables" text={variablesOf(example)} />
        </SimpleGrid>
      )}
      {form === 'tideline/client' && <Snippet name="Code" text={clientCall(example)} />}
      {form === 'curl' && <Snippet name="Command" text={curlCall(example, endpoint)} />}
    </Section>
  );
}

const Snippet = ({ name, text }: { readonly name: string; readonly text: string }) => (
  <Box role="group" aria-label={name} miw={0}>
    <Group justify="space-between" mb={4}>
      <Text size="xs" c="dimmed">
        {name}
      </Text>
      <Copy text={text} />
    </Group>
    <Code block style={{ whiteSpace: 'pre-wrap', overflowWrap: 'anywhere' }}>
      {text}
    </Code>
  </Box>
);
