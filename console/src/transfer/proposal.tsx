/** A proposed definition: the change that saving makes to the definitions file, or else source to copy. */
import { Code, Group, Stack, Text } from '@mantine/core';
import { collectionSource, definitionsSource, importSource } from '../../../cli/infer/source.ts';
import type { Proposal } from '../../../cli/infer/survey.ts';
import type { FileChange } from '../../../definitions/file-change.ts';
import { asError } from '../api/errors.ts';
import { isDev } from '../api/served.ts';
import { Copy } from '../components/copy.tsx';
import { Failure, Loading } from '../components/states.tsx';
import { type Definitions, useDefinitions } from '../document/definition.ts';
import { howToTurnOn, useHistoryStatus } from '../history/status.ts';
import classes from './transfer.module.css';
import type { Saving } from './use-saving.ts';

/** A whole file, or for a site with definitions the parts to add to theirs. */
function sourceToCopy(collection: string, { fields }: Proposal, definitions: Definitions | undefined): string | Error {
  const helpers = new Set<string>();
  const helper = (name: string) => {
    helpers.add(name);
    return name;
  };
  try {
    if (!definitions?.size) return definitionsSource(collection, fields);
    const taken = [...definitions.values()].map(({ type }) => type);
    const member = collectionSource(collection, fields, { taken, helper }, '');
    return `// Add this to your collections. It needs:\n${importSource([...helpers].sort()).replace(/^/gm, '// ')}\n${member},\n`;
  } catch (error) {
    return asError(error);
  }
}

const numbered = ({ lines }: FileChange): string =>
  lines.map(({ number, text }) => `${String(number).padStart(3)} + ${text}`).join('\n');

interface ProposedDefinitionProps {
  readonly collection: string;
  readonly proposal: Proposal;
  readonly saving: Saving;
}

export function ProposedDefinition({ collection, proposal, saving }: ProposedDefinitionProps) {
  const { change, error, isLoading } = saving;
  const { definitions } = useDefinitions();
  const { status } = useHistoryStatus();
  const source = sourceToCopy(collection, proposal, definitions);
  if (source instanceof Error) return <Text c="dimmed">{source.message}.</Text>;
  if (isLoading) return <Loading what="the definition" />;
  const shown = change ? numbered(change) : source;
  const staysWithoutHistory = status === null && !shown.includes('{ history: { days');
  return (
    <Stack gap={6} component="section" aria-label="Proposed definition">
      {error && <Failure title="The definition is not in use" error={error} />}
      <Group gap="xs" justify="space-between">
        <Text fw={500}>
          {change ? `Saving writes these lines to ${change.file}` : 'The definition for a typed API'}
        </Text>
        <Copy text={source} />
      </Group>
      {!isDev && (
        <Text c="dimmed">
          This server cannot save definitions. To save with one click, start it with <Code>npm run dev</Code> or{' '}
          <Code>npx tideline dev</Code>, outside production. Or copy this into collections.ts, and restart the server.
        </Text>
      )}
      <Code block tabIndex={0} className={classes.source}>
        {shown}
      </Code>
      {staysWithoutHistory && <Text c="dimmed">History is off, so edits cannot be undone. {howToTurnOn}.</Text>}
    </Stack>
  );
}
