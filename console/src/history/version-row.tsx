/** Who did what to a document, and when. */
import { Anchor, Badge, Group, Text } from '@mantine/core';
import type { ReactNode } from 'react';
import type { Json, ShownDefinition } from '../../../definitions/shown-types.ts';
import { overlaps, readKeypath } from '../../../replica/values/keypath.ts';
import { access } from '../api/served.ts';
import { formatCount } from '../components/formats.ts';
import { Lines } from '../components/lines.tsx';
import { Time } from '../components/time.tsx';
import { type Field, nameAt, rootOf } from '../document/edits/fields.ts';
import { isEqual, type JsonMap, valueAt } from '../document/edits/json.ts';
import { DataLink, historyUrl } from '../document/references/links.tsx';
import { nameOf } from '../document/references/references.ts';
import { Row } from '../site/rows.tsx';
import { Comparison } from './comparison.tsx';
import { excerptOf } from './differences.ts';

export interface Version {
  readonly transaction: string;
  readonly transactionSize: number | null;
  readonly time: string;
  readonly writtenAt: string;
  readonly subject: string | null;
  /** Null while the admin views as a user. */
  readonly authorKind: keyof typeof authors | null;
  readonly kind: keyof typeof badges;
  readonly collection: string;
  readonly documentId: string;
  readonly paths: readonly string[];
  readonly before: JsonMap | null;
  readonly after: JsonMap | null;
  readonly conflicts: readonly { readonly path: string; readonly retained: readonly { readonly value: Json }[] }[];
  readonly undoes: string | null;
  readonly isUndone: boolean | null;
  readonly isFromHub: boolean;
}

const badges = {
  CREATED: { color: 'teal', children: 'Created' },
  UPDATED: { color: 'blue', children: 'Updated' },
  REMOVED: { color: 'red', children: 'Removed' },
};

const authors = {
  USER: 'By a user',
  ADMIN: 'By the admin',
  // An open server identifies nobody, not even the console.
  VISITOR: access === 'open' ? 'By the admin (everybody, on this open server)' : 'By a visitor',
  JOB: 'By a job',
};

function Author({ subject, authorKind, isFromHub }: Version) {
  if (subject !== null)
    return (
      <b>
        By <bdi>{subject}</bdi>
      </b>
    );
  if (isFromHub) return 'From the hub';
  return authorKind === null ? 'Author not shown' : authors[authorKind];
}

/** The write of a device that is online arrives a moment later, too. */
const offlineMilliseconds = 2_000;
const mostPaths = 8;

interface VersionRowProps {
  readonly version: Version;
  readonly definition: ShownDefinition | null | undefined;
  /** Shows the values instead of the document's name. */
  readonly isDetailed: boolean;
  /** The buttons. */
  readonly children: ReactNode;
}

export function VersionRow({ version, definition, isDetailed, children }: VersionRowProps) {
  const { collection, documentId, kind, before, after, time, writtenAt, paths, transactionSize } = version;
  const root = rootOf(definition);
  const written = paths.slice(0, mostPaths).map((path) => nameAt(root, readKeypath(path)));
  const name = (
    <>
      <Group gap={6}>
        <Badge {...badges[kind]} />
        {!isDetailed && (
          <Anchor component={DataLink} href={historyUrl(collection, { document: documentId })} title={documentId}>
            <bdi>{nameOf(definition, after ?? before) ?? documentId}</bdi>
          </Anchor>
        )}
        {kind === 'UPDATED' && <bdi>{written.join(', ') + (paths.length > mostPaths ? ', …' : '')}</bdi>}
        {transactionSize !== null && transactionSize > 1 && (
          <Badge color="orange">{formatCount(transactionSize)} documents in this transaction</Badge>
        )}
        {version.undoes !== null && <Badge color="violet">By an undo</Badge>}
        {version.isUndone && <Badge color="gray">Undone</Badge>}
      </Group>
      <Text size="xs" c="dimmed" mt={4}>
        <Author {...version} />
        {' · '}
        {Date.parse(time) - Date.parse(writtenAt) > offlineMilliseconds && (
          <>
            written offline <Time value={writtenAt} absolute />, arrived{' '}
          </>
        )}
        <Time value={time} absolute />
        {isDetailed && ` · transaction ${version.transaction}`}
      </Text>
    </>
  );
  return (
    <Row name={name} actions={children}>
      {isDetailed && <Lines lines={conflictsOf(version, root)} />}
      {isDetailed && <Comparison {...{ root, before, after }} heads={['Before', 'After']} />}
    </Row>
  );
}

/** Before and after are equal for an edit that lost, so only the conflict has its value. */
function conflictsOf({ conflicts, paths, before, after }: Version, root: Field): readonly string[] {
  const written = paths.map(readKeypath);
  return conflicts.flatMap(({ path: keypath, retained }) => {
    const path = readKeypath(keypath);
    if (!written.some((other) => overlaps(path, other))) return [];
    const shown = valueAt(after, path);
    const outcome = isEqual(valueAt(before, path), shown) ? 'lost to a later edit' : 'won over a concurrent edit';
    const values = retained.map(({ value }) => excerptOf(JSON.stringify(value), JSON.stringify(shown ?? null)));
    return `This edit of ${nameAt(root, path)} ${outcome}. Kept as a conflict: ${values.join(', ')}`;
  });
}
