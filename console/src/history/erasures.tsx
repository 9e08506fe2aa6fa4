/** The progress and the reports of erasures. The site stores them, so a reload and any replica show the same. */
import { Anchor, Badge, Text } from '@mantine/core';
import { useEffect } from 'react';
import { useRequest } from '../api/hooks.ts';
import { operation } from '../api/operation.ts';
import { formatCount } from '../components/formats.ts';
import { Lines } from '../components/lines.tsx';
import { Section } from '../components/page.tsx';
import { Failure } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import type { DocumentName } from '../document/operations.ts';
import { DataLink, historyUrl } from '../document/references/links.tsx';
import { Problem, Row, Rows } from '../site/rows.tsx';
import classes from './history.module.css';

export interface Extent {
  readonly counts: readonly { readonly collection: string; readonly erased: number; readonly cleared: number }[];
  readonly files: number;
}

type Places = readonly { readonly place: string; readonly remedy: string }[];

interface Erasure extends Extent {
  readonly collection: string;
  readonly documentId: string;
  readonly state: keyof typeof states;
  readonly requestedAt: string;
  readonly problem: string | null;
  readonly pending: Places;
  readonly outOfReach: Places;
}

const erasuresQuery = operation<{ erasure?: Erasure | null; erasures?: Erasure[] }, DocumentName & { isOne: boolean }>(`
  query ConsoleErasures($collection: String!, $id: ID!, $isOne: Boolean!) {
    erasure(collection: $collection, id: $id) @include(if: $isOne) { ...report }
    erasures(first: 20) @skip(if: $isOne) { ...report }
  }
  fragment report on Erasure {
    collection documentId state requestedAt problem files counts { collection erased cleared }
    pending { place remedy } outOfReach { place remedy }
  }`);

const states = {
  REMOVING: { color: 'blue', children: 'Removing dependents' },
  FORGETTING: { color: 'blue', children: 'Rewriting stored data' },
  WAITING: { color: 'orange', children: 'Waiting' },
  DONE: { color: 'teal', children: 'Erased' },
};

const pollMilliseconds = 1_000;

/** @param id empty for the site's latest erasures @param onState each step may have dropped versions */
export function Erasures({ collection, id, onState }: DocumentName & { onState?(state: string | undefined): void }) {
  const isOne = id !== '';
  const { data, error, reload } = useRequest(erasuresQuery, { collection, id, isOne });
  const erasures = data?.erasures ?? (data?.erasure ? [data.erasure] : []);
  const unfinished = erasures.find(({ state }) => state !== 'DONE');
  const ownState = data?.erasure?.state;
  useEffect(() => onState?.(ownState), [onState, ownState]);
  // Each answer is a new object, so the next request waits for the last answer.
  useEffect(() => {
    const timer = unfinished && setTimeout(reload, pollMilliseconds);
    return () => clearTimeout(timer);
  }, [unfinished, reload]);
  if (error) return <Failure error={error} title="The erasures could not be read" onRetry={reload} />;
  if (erasures.length === 0) return null;
  return (
    <Section
      title={isOne ? 'Erasure' : 'Latest erasures of the site'}
      description={unfinished && 'An erasure goes on if you leave this page.'}
      flush
    >
      <Rows>
        {erasures.map(({ collection, documentId, state, requestedAt, problem, pending, outOfReach, ...extent }) => (
          <Row
            key={JSON.stringify([collection, documentId])}
            name={
              <>
                <Badge role="status" mr="xs" {...states[state]} />
                <Anchor component={DataLink} href={historyUrl(collection, { document: documentId })}>
                  <bdi>{collection}</bdi> / <bdi>{documentId}</bdi>
                </Anchor>
              </>
            }
            figures={{ Requested: <Time value={requestedAt} /> }}
          >
            {problem && <Problem>{problem}</Problem>}
            {isOne && <ExtentList {...extent} />}
            <PlaceList title="Not reached yet" places={pending} />
            {isOne && <PlaceList title="Out of reach: these are left to you" places={outOfReach} />}
          </Row>
        ))}
      </Rows>
    </Section>
  );
}

function PlaceList({ title, places }: { readonly title: string; readonly places: Places }) {
  if (places.length === 0) return null;
  return (
    <div>
      <Text fw={600}>{title}</Text>
      <dl className={classes.places}>
        {places.map(({ place, remedy }) => (
          <div key={place + remedy}>
            <dt>{place}</dt>
            <dd>{remedy}</dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

export function ExtentList({ counts, files }: Extent) {
  const lines = counts.flatMap(({ collection, erased, cleared }) => [
    erased > 0 && `${formatCount(erased, 'document')} of ${collection}`,
    cleared > 0 && `Only the reference in ${formatCount(cleared, 'document')} of ${collection}`,
  ]);
  return <Lines lines={[...lines, files > 0 && formatCount(files, 'file')]} />;
}
