/** The deprecated fields of the definitions, and who still uses them. */
import { Badge, Button, Group, Table, Text } from '@mantine/core';
import { Archive } from 'lucide-react';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { formatCount } from '../components/formats.ts';
import { Page, Section } from '../components/page.tsx';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import classes from './tables.module.css';

interface Total {
  readonly kind: string;
  readonly count: number;
  readonly lastAt: string;
}

interface Deprecation {
  readonly collection: string;
  readonly path: string;
  readonly reason: string;
  readonly since: string;
  readonly totals: readonly Total[];
  readonly users: readonly (Total & Readonly<Record<'operation' | 'client' | 'version', string | null>>)[];
}

const deprecations = operation<{ replica: { inspection: { deprecations: readonly Deprecation[] } } }>(`
query ConsoleDeprecations {
  replica {
    inspection {
      deprecations {
        collection path reason since totals { kind count lastAt } users { kind count lastAt operation client version }
      }
    }
  }
}`);

const description =
  'Requests to all replicas that name a deprecated field, up to a minute late. The server does not see what devices and adapters read from their own copies, nor writes that wait offline.';

export default function DeprecationsPage() {
  const { data, error, isLoading, reload } = useRequest(deprecations, {}, { asAdmin: true });
  const fields = data?.replica.inspection.deprecations;
  const refresh = (
    <Button variant="default" loading={isLoading} onClick={reload}>
      Refresh
    </Button>
  );
  return (
    <Page title="Deprecated fields" description={description} actions={refresh}>
      {error && <Failure error={error} onRetry={reload} />}
      {!error && fields === undefined && <Loading what="deprecated fields" />}
      {fields?.length === 0 && (
        <Empty icon={Archive} title="No field is deprecated">
          A field appears here once its definition has the option deprecated, or a former name in was.
        </Empty>
      )}
      {fields?.map((field) => (
        <Field key={`${field.collection} ${field.path}`} {...field} />
      ))}
    </Page>
  );
}

function Field({ collection, path, reason, since, totals, users }: Deprecation) {
  const isUsed = totals.length > 0;
  return (
    <Section
      title={`${collection}.${path}`}
      description={reason}
      actions={<Badge color={isUsed ? 'orange' : 'gray'}>{isUsed ? 'used' : 'no use seen'}</Badge>}
      flush
    >
      <Group px="md" py="xs" gap="2px 24px">
        {totals.map(({ kind, count, lastAt }) => (
          <Text key={kind} size="sm">
            {kind.charAt(0) + kind.slice(1).toLowerCase()} {count === 1 ? 'once' : `${formatCount(count)} times`}, last{' '}
            <Time value={lastAt} />
          </Text>
        ))}
        <Text size="sm" c="dimmed">
          Counted since <Time value={since} absolute />
        </Text>
      </Group>
      {isUsed && <Users users={users} />}
    </Section>
  );
}

const Users = ({ users }: Pick<Deprecation, 'users'>) => (
  <Table className={classes.table}>
    <Table.Thead>
      <Table.Tr>
        <Table.Th w="30%">Operation</Table.Th>
        <Table.Th w="30%">Client</Table.Th>
        <Table.Th className={classes.number}>Uses</Table.Th>
        <Table.Th className={classes.number}>Last</Table.Th>
      </Table.Tr>
    </Table.Thead>
    <Table.Tbody>
      {users.map(({ kind, count, lastAt, operation: name, client, version }) => (
        <Table.Tr key={JSON.stringify([kind, name, client, version])}>
          <Table.Td className={classes.code}>{name ?? 'unnamed'}</Table.Td>
          <Table.Td>{[client ?? 'unknown', version].join(' ')}</Table.Td>
          <Table.Td ta="right">
            {formatCount(count)} {kind.toLowerCase()}
          </Table.Td>
          <Table.Td className={classes.number}>
            <Time value={lastAt} />
          </Table.Td>
        </Table.Tr>
      ))}
    </Table.Tbody>
  </Table>
);
