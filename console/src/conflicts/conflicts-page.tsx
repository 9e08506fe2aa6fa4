/** The documents of all collections that a merge has left for somebody to settle, live. */
import { Alert, Anchor, Button, Group, NativeSelect, Text } from '@mantine/core';
import { CircleCheck } from 'lucide-react';
import { useLive } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { formatCount } from '../components/formats.ts';
import { Page, Section } from '../components/page.tsx';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { useAddress } from '../data/address.ts';
import { useCollections } from '../data/collections.ts';
import { DataLink, documentUrl, tableUrl } from '../document/references/links.tsx';
import classes from './conflicts.module.css';
import { DuplicateList } from './duplicate-list.tsx';
import { type Unsettled, unsettledFields } from './unsettled.ts';
import { Kinds, UnsettledView } from './unsettled-view.tsx';

const ofCollection = operation<
  { documents: { token: string; totalCount: number; nodes: readonly Unsettled[] } },
  { collection: string; first: number }
>(`
  subscription ConsoleConflicts($collection: String!, $first: Int!) {
    documents(collection: $collection, where: { hasConflicts: true }, first: $first) {
      token totalCount nodes { ...Unsettled }
    }
  }
  ${unsettledFields}`);

/** Those that are settled make room for the next. The table of a collection scrolls through all of them. */
const mostDocuments = 20;
const mostCollections = 10;

export default function ConflictsPage() {
  const { collections, duplicates, error, reload } = useCollections();
  const [parameters, change] = useAddress();
  const chosen = parameters.get('collection') ?? '';
  const affected = collections?.filter(({ name, conflictCount }) => conflictCount || name === chosen) ?? [];
  const shown = affected.filter(({ name }) => chosen === '' || name === chosen);
  const doubled = duplicates.filter(({ collection }) => chosen === '' || collection === chosen);
  const unindexed = collections?.filter(({ conflictCount }) => conflictCount === null) ?? [];
  const choice = (affected.length > 1 || chosen !== '') && (
    <NativeSelect
      size="xs"
      aria-label="Collection"
      value={chosen}
      data={[
        { value: '', label: 'All collections' },
        ...affected.map(({ name, conflictCount }) => ({
          value: name,
          label: `${name} (${formatCount(conflictCount ?? 0)})`,
        })),
      ]}
      onChange={({ target }) => change({ collection: target.value || undefined })}
    />
  );
  return (
    <Page
      title="Conflicts"
      description="Writes that did not see each other. Every value is kept until you choose one."
      actions={choice}
    >
      {error && <Failure error={error} onRetry={reload} />}
      {!error && collections === undefined && <Loading what="the conflicts" />}
      {unindexed.length > 0 && (
        <Alert color="gray" role="status">
          This replica is still indexing {formatCount(unindexed.length, 'collection')}. More conflicts may appear.
        </Alert>
      )}
      {collections && shown.length + unindexed.length + doubled.length === 0 && <NoConflicts />}
      {doubled.length > 0 && <DuplicateList duplicates={doubled} />}
      {shown.slice(0, mostCollections).map(({ name }) => (
        <OfCollection key={name} collection={name} />
      ))}
      {shown.length > mostCollections && (
        <Text size="sm" c="dimmed">
          Choose above among the other {formatCount(shown.length - mostCollections, 'collection')} with conflicts.
        </Text>
      )}
    </Page>
  );
}

function NoConflicts() {
  return (
    <Empty icon={CircleCheck} title="No conflicts">
      When two replicas or offline clients write the same field, both values appear here.
    </Empty>
  );
}

function OfCollection({ collection }: { readonly collection: string }) {
  const { data, error, reload } = useLive(ofCollection, { collection, first: mostDocuments });
  const result = data?.documents;
  const all = (
    <Button component={DataLink} href={tableUrl(collection, { hasConflicts: true })} variant="default" size="xs">
      Show in the table
    </Button>
  );
  const some = result && result.totalCount > result.nodes.length ? `The first ${result.nodes.length} of ` : '';
  return (
    <Section
      title={collection}
      description={result && some + formatCount(result.totalCount, 'document')}
      actions={all}
      flush
    >
      {error ? <Failure error={error} onRetry={reload} /> : result === undefined && <Loading />}
      {result?.nodes.length === 0 && <NoConflicts />}
      {result?.nodes.map((document) => (
        <article key={document._id} className={classes.document} aria-label={document._id}>
          <Group gap="xs" mb="xs">
            <Anchor component={DataLink} href={documentUrl(collection, document._id)} className={classes.id}>
              {document._id}
            </Anchor>
            <Kinds document={document} />
            <Text size="xs" c="dimmed" ml="auto">
              <Time value={document.updatedAt} />
            </Text>
          </Group>
          <UnsettledView collection={collection} document={document} token={result.token} />
        </article>
      ))}
    </Section>
  );
}
