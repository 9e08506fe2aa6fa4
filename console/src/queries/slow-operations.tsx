/** The slowest operations, each with what its fields read, and the index that it lacks. */
import { Badge, Code, Group, Table, Text } from '@mantine/core';
import { Gauge } from 'lucide-react';
import { inspectionLimits } from '../../../common/limits/inspection.ts';
import { Copy } from '../components/copy.tsx';
import { formatCount, formatDuration } from '../components/formats.ts';
import { Section } from '../components/page.tsx';
import { Empty } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { type Listed, OperationList } from './operation-list.tsx';
import classes from './tables.module.css';

interface Read {
  readonly path: string;
  readonly collection: string;
  readonly index: string | null;
  readonly documentsRead: number;
  readonly milliseconds: number;
  readonly suggestedIndex: string | null;
}

export interface SlowOperation extends Listed {
  readonly kind: string;
  readonly count: number;
  readonly totalMilliseconds: number;
  readonly longestMilliseconds: number;
  readonly lastAt: string;
  readonly explain: readonly Read[];
}

const threshold = formatDuration(inspectionLimits.slowMilliseconds);

const badges = ({ kind, explain }: SlowOperation) => (
  <>
    <Badge component="span" color="gray">
      {kind}
    </Badge>
    {explain.some(({ index }) => index === null) && (
      <Badge component="span" color="orange">
        scans
      </Badge>
    )}
  </>
);

const figures = ({ count, totalMilliseconds, longestMilliseconds, lastAt }: SlowOperation) => ({
  Longest: formatDuration(longestMilliseconds),
  Mean: formatDuration(totalMilliseconds / count),
  'Slow runs': formatCount(count),
  Last: <Time value={lastAt} />,
});

function below({ explain }: SlowOperation, isOpen: boolean) {
  const lacking = new Map(explain.map((read) => [`${read.collection} ${read.suggestedIndex}`, read]));
  return (
    <>
      {[...lacking].map(
        ([key, { collection, suggestedIndex }]) =>
          suggestedIndex !== null && <Suggestion key={key} collection={collection} line={suggestedIndex} />,
      )}
      {isOpen && <Explanation reads={explain} />}
    </>
  );
}

export function SlowOperations({ operations }: { readonly operations: readonly SlowOperation[] }) {
  return (
    <Section title="Slowest operations" description={`Runs of ${threshold} or more, without their values.`} flush>
      {operations.length === 0 ? (
        <Empty icon={Gauge} title="No slow operations">
          One that takes {threshold} appears here, with the index that would speed it up.
        </Empty>
      ) : (
        <OperationList items={operations} parameter="operation" badges={badges} figures={figures} below={below} />
      )}
    </Section>
  );
}

function Suggestion({ collection, line }: { readonly collection: string; readonly line: string }) {
  return (
    <Group gap="4px 8px" className={classes.suggestion}>
      <Text size="xs">
        Add to the definition of <b>{collection}</b>:
      </Text>
      <Code>{line}</Code>
      <Copy text={line} />
    </Group>
  );
}

function Explanation({ reads }: { readonly reads: readonly Read[] }) {
  if (reads.length === 0) {
    return (
      <Text size="xs" c="dimmed">
        It searched no collection. The time went into waiting, its commit, its own code or its answer.
      </Text>
    );
  }
  return (
    <Table className={classes.table} horizontalSpacing="xs" aria-label="What the longest run read">
      <Table.Thead>
        <Table.Tr>
          <Table.Th>Field</Table.Th>
          <Table.Th>Collection</Table.Th>
          <Table.Th>Index</Table.Th>
          <Table.Th className={classes.number}>Read</Table.Th>
          <Table.Th className={classes.number}>Time</Table.Th>
        </Table.Tr>
      </Table.Thead>
      <Table.Tbody>
        {reads.map(({ path, collection, index, documentsRead, milliseconds }) => (
          <Table.Tr key={`${path} ${collection}`}>
            <Table.Td className={classes.code}>{path}</Table.Td>
            <Table.Td>{collection}</Table.Td>
            <Table.Td className={index === null ? undefined : classes.code}>{index ?? '(scan)'}</Table.Td>
            <Table.Td className={classes.number}>{formatCount(documentsRead)}</Table.Td>
            <Table.Td className={classes.number}>{formatDuration(milliseconds)}</Table.Td>
          </Table.Tr>
        ))}
      </Table.Tbody>
    </Table>
  );
}
