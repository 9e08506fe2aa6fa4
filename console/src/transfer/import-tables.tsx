import { Alert, Stack, Table, Text } from '@mantine/core';
import { TriangleAlert } from 'lucide-react';
import type { ReactNode } from 'react';
import { stringifyMarked } from '../../../cli/client/exact-json.ts';
import type { Document } from '../../../cli/client/reading.ts';
import { formatCount } from '../components/formats.ts';
import { sentenceOf } from '../components/states.tsx';
import { withControls } from './flags.ts';
import type { Report } from './import-file.ts';
import classes from './transfer.module.css';

const previewColumns = 50;
const previewCharacters = 100;

function Titled({ title, head, children }: { title: string; head: readonly string[]; children: ReactNode }) {
  // A region that scrolls must take the focus, for the keyboard.
  const scrolling = { tabIndex: 0, 'aria-label': title, className: classes.scroller };
  return (
    <Stack gap={6}>
      <Text fw={500}>{title}</Text>
      <section {...scrolling}>
        <Table stickyHeader fz="xs" horizontalSpacing="xs">
          <Table.Thead>
            <Table.Tr>
              {head.map((name) => (
                <Table.Th key={name}>{name || '""'}</Table.Th>
              ))}
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>{children}</Table.Tbody>
        </Table>
      </section>
    </Stack>
  );
}

/** Values are JSON, so that 5 and "5" look different. */
export function PreviewTable({ documents }: { readonly documents: readonly Document[] }) {
  const names = [...new Set(documents.flatMap(Object.keys))].slice(0, previewColumns);
  const cellOf = (document: Document, name: string) =>
    Object.hasOwn(document, name) && stringifyMarked(document[name]).slice(0, previewCharacters);
  return (
    <Titled title="The first documents" head={names}>
      {[...documents.entries()].map(([place, document]) => (
        <Table.Tr key={place}>
          {names.map((name) => (
            <Table.Td key={name} className={classes.value}>
              {cellOf(document, name)}
            </Table.Td>
          ))}
        </Table.Tr>
      ))}
    </Titled>
  );
}

/** How a file is read, the warnings about it, and its rejected lines. */
export function Findings({ report: { choices, warnings, rejections, unit, progress } }: { readonly report: Report }) {
  const isCut = progress.rejected > rejections.length;
  const sorted = rejections.toSorted((one, other) => one.number - other.number);
  return (
    <>
      {choices.length > 0 && (
        <ul aria-label="How the file is read" className={classes.choices}>
          {choices.map((choice) => (
            <li key={choice}>{choice}</li>
          ))}
        </ul>
      )}
      {[...warnings].map(([topic, message]) => (
        <Alert key={topic} color="yellow" p="xs" icon={<TriangleAlert size={16} aria-hidden />}>
          {sentenceOf(withControls(message))}
        </Alert>
      ))}
      {rejections.length > 0 && (
        <Titled
          title={isCut ? `The first ${formatCount(rejections.length)} rejected ${unit}s` : `Rejected ${unit}s`}
          head={[unit === 'line' ? 'Line' : 'Element', 'Reason']}
        >
          {[...sorted.entries()].map(([place, { number, message }]) => (
            <Table.Tr key={place}>
              <Table.Td w={72}>{number}</Table.Td>
              <Table.Td style={{ overflowWrap: 'anywhere' }}>{withControls(message)}</Table.Td>
            </Table.Tr>
          ))}
        </Titled>
      )}
    </>
  );
}
