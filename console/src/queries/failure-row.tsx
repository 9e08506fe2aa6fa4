/** Requests of one sender that have failed alike, and the ways to look into a denial. */
import { Badge, Button, Code, Group, Text } from '@mantine/core';
import { Link } from 'wouter';
import { nameOf, parameterOf, viewAsParameter } from '../access/principal.ts';
import type { ViewedUser } from '../api/api.tsx';
import { formatCount } from '../components/formats.ts';
import { Time } from '../components/time.tsx';
import { DataLink, dataUrl } from '../document/references/links.tsx';
import { ReplicaName } from '../site/replica-name.tsx';
import { Row } from '../site/rows.tsx';

interface Denial {
  readonly action: string;
  readonly field: string | null;
  readonly rules: readonly { readonly name: string; readonly text: string | null; readonly problem: string }[];
}

export interface Failed
  extends Readonly<
    Record<'subject' | 'address' | 'code' | 'route' | 'kind' | 'operation' | 'collection', string | null>
  > {
  readonly count: number;
  readonly firstAt: string;
  readonly lastAt: string;
  readonly roles: readonly string[];
  readonly isAdmin: boolean;
  readonly fields: readonly string[];
  readonly denial: Denial | null;
}

const userOf = ({ subject, roles }: Failed): ViewedUser =>
  subject === null && roles.length === 0
    ? 'anonymous'
    : { ...(subject !== null && { sub: subject }), ...(roles.length > 0 && { roles }) };

export const senderOf = (failed: Failed): string =>
  failed.isAdmin ? 'the admin' : `${nameOf(userOf(failed))}${failed.address === null ? '' : ` at ${failed.address}`}`;

export const codeOf = ({ code }: Failed): string => code ?? 'No error';

export function FailureRow({ failed, replica }: { readonly failed: Failed; readonly replica: string | undefined }) {
  const { count, firstAt, lastAt, route, kind, operation, fields, collection, denial } = failed;
  const outline = route ?? [kind, operation, fields.length > 0 && `{ ${fields.join(' ')} }`].filter(Boolean).join(' ');
  const name = (
    <>
      <Group gap="4px 8px">
        <Badge color={denial ? 'orange' : 'red'} tt="none">
          {codeOf(failed)}
        </Badge>
        <Text span fw={600}>
          {senderOf(failed)}
        </Text>
      </Group>
      <Text size="xs" c="dimmed" ff="monospace" mt={2}>
        {outline || 'An operation that cannot be read'}
      </Text>
    </>
  );
  const figures = {
    ...(replica !== undefined && { Replica: <ReplicaName id={replica} short /> }),
    Times: <span title={`Since ${firstAt}`}>{formatCount(count)}</span>,
    Last: <Time value={lastAt} />,
  };
  return (
    <Row name={name} figures={figures}>
      {denial && collection !== null && <Reasons {...denial} collection={collection} user={userOf(failed)} />}
    </Row>
  );
}

function Reasons(props: Denial & { readonly collection: string; readonly user: ViewedUser }) {
  const { action, field, rules, collection } = props;
  const viewAs = { [viewAsParameter]: parameterOf(props.user) };
  const trial = new URLSearchParams({ ...viewAs, action, collection, ...(field !== null && { field }) });
  return (
    <Group justify="space-between" align="flex-start" gap="xs">
      <Text component="div" size="sm" flex="1 1 320px" miw={0} style={{ overflowWrap: 'anywhere' }}>
        May not {action} <b>{field === null ? collection : `${collection}.${field}`}</b>
        {rules.length === 0 ? ': no rule allows it, so it is for the admin.' : '.'}
        {rules.map(({ name, text, problem }) => (
          <div key={name}>
            <Code>{name}</Code> {problem}.
            {text !== null && (
              <Text size="xs" c="dimmed">
                The rule: {text}
              </Text>
            )}
          </div>
        ))}
      </Text>
      <Group gap="xs">
        <Button component={Link} href={`/access?${trial}`} variant="default" size="xs">
          Try it
        </Button>
        <Button component={DataLink} href={dataUrl(collection, viewAs)} variant="default" size="xs">
          View as
        </Button>
      </Group>
    </Group>
  );
}
