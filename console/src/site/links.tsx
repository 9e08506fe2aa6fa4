/** The hub and its spokes, in the picture of the replicas. A spoke sees only itself. */
import { Badge, Button, Group, Text, ThemeIcon } from '@mantine/core';
import { Building2, Store } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { useApi } from '../api/api.tsx';
import { operation } from '../api/operation.ts';
import { confirm } from '../components/confirm.tsx';
import { formatCount, formatDuration } from '../components/formats.ts';
import { notify } from '../components/notify.ts';
import { Section } from '../components/page.tsx';
import { sentenceOf } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { Problem } from './rows.tsx';
import classes from './topology.module.css';

/** In the order in which they need the operator. `wire` is the state of a replica whose line looks the same. */
const states = {
  PAUSED: { rank: 0, color: 'red', wire: 'CUT_OFF' },
  OFFLINE: { rank: 1, color: 'orange', wire: 'SILENT' },
  COMPARING: { rank: 2, color: 'blue', wire: 'CONNECTED' },
  FOLLOWING: { rank: 3, color: 'teal', wire: 'CONNECTED' },
} as const;

export interface Link {
  readonly name: string;
  readonly state: keyof typeof states;
  readonly since: string;
  readonly backlog: number | null;
  readonly lagSeconds: number;
  readonly problem: string | null;
  readonly problemAt: string | null;
  /** At a hub. */
  readonly kind?: string | null;
  readonly waitingDocuments?: number | null;
  /** At a spoke. */
  readonly address?: string | null;
}

const acceptLoss = operation<unknown>('mutation ConsoleAcceptLoss { acceptLoss }');
const forgetSpoke = operation<unknown, { name: string }>(
  'mutation ConsoleForgetSpoke($name: String!) { forgetSpoke(name: $name) }',
);
const takeBackCopies = operation<unknown, { spoke: string }>(
  'mutation ConsoleTakeBackCopies($spoke: String!) { takeBackCopies(spoke: $spoke) }',
);

const shownAtFirst = 8;

export function Hub({ link }: { readonly link: Link }) {
  const api = useApi();
  async function accept(): Promise<void> {
    const isAgreed = await confirm({
      title: 'Accept the loss?',
      message:
        'The link goes on, and this site loses what the hub has lost. Removed documents and rights come back. To avoid that, press “Take back its copies” in the console of the hub.',
      action: 'Accept the loss',
    });
    if (!isAgreed) return;
    await api.request(acceptLoss, {}).then(
      () => notify('The link goes on'),
      (error: unknown) => notify('The loss was not accepted', error),
    );
  }
  const action = link.state === 'PAUSED' && (
    <Button variant="default" size="xs" onClick={accept}>
      Accept the loss
    </Button>
  );
  return (
    <Section title="Link to the hub">
      <Picture
        hub="Hub"
        detail={
          <Text span inherit ff="monospace">
            {link.address}
          </Text>
        }
        label="This site"
      >
        <Spoke link={link} action={action} />
      </Picture>
    </Section>
  );
}

export function Spokes({ links }: { readonly links: readonly Link[] }) {
  const api = useApi();
  const [showsAll, setShowsAll] = useState(false);
  async function forget(name: string): Promise<void> {
    const message = 'It leaves this list and the metrics until it links again. Its token and its documents stay.';
    if (!(await confirm({ title: `Forget ${name}?`, message, action: 'Forget', isDangerous: false }))) return;
    await api.request(forgetSpoke, { name }).then(
      () => notify(`Forgot ${name}`),
      (error: unknown) => notify(`${name} was not forgotten`, error),
    );
  }
  async function takeBack(spoke: string): Promise<void> {
    const message =
      'This hub gets the lost writes that the spoke holds, also in collections that the spoke may only read.';
    if (
      !(await confirm({ title: `Take back the copies of ${spoke}?`, message, action: 'Take back', isDangerous: false }))
    )
      return;
    await api.request(takeBackCopies, { spoke }).then(
      () => notify(`${spoke} sends its copies`),
      (error: unknown) => notify(`${spoke} was not asked`, error),
    );
  }
  const sorted = links.toSorted((a, b) => states[a.state].rank - states[b.state].rank);
  const online = links.filter(({ state }) => state !== 'OFFLINE').length;
  const toggle = links.length > shownAtFirst && (
    <Button variant="default" size="xs" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
      Show {showsAll ? 'fewer' : `all ${formatCount(links.length)}`}
    </Button>
  );
  const forgetting = ({ name, state }: Link) =>
    state === 'OFFLINE' && (
      <Button variant="default" size="xs" aria-label={`Forget: ${name}`} onClick={() => forget(name)}>
        Forget
      </Button>
    );
  const takingBack = ({ name, state }: Link) =>
    state === 'PAUSED' && (
      <Button variant="default" size="xs" aria-label={`Take back its copies: ${name}`} onClick={() => takeBack(name)}>
        Take back its copies
      </Button>
    );
  const detail = `${formatCount(online)} of ${formatCount(links.length, 'spoke')} online`;
  return (
    <Section title="Spokes" actions={toggle}>
      <Picture hub="This hub" detail={detail} label="Spokes of this hub">
        {(showsAll ? sorted : sorted.slice(0, shownAtFirst)).map((link) => (
          <Spoke key={link.name} link={link} action={forgetting(link) || takingBack(link)} />
        ))}
      </Picture>
    </Section>
  );
}

interface PictureProps {
  readonly hub: string;
  readonly detail: ReactNode;
  readonly label: string;
  readonly children: ReactNode;
}

const Picture = ({ hub, detail, label, children }: PictureProps) => (
  <div className={classes.picture}>
    <div className={classes.log}>
      <div className={classes.node}>
        <ThemeIcon variant="light" size={36}>
          <Building2 size={20} aria-hidden />
        </ThemeIcon>
        <div className={classes.words}>
          <Text fw={600}>{hub}</Text>
          <Text size="xs">{detail}</Text>
        </div>
      </div>
    </div>
    <ul className={classes.replicas} aria-label={label}>
      {children}
    </ul>
  </div>
);

function Spoke({ link, action }: { readonly link: Link; readonly action: ReactNode }) {
  const { name, kind, state, since, backlog, waitingDocuments, lagSeconds, problem, problemAt } = link;
  const { color, wire } = states[state];
  const isCause = state === 'OFFLINE' && problemAt !== null && problemAt >= since;
  const facts = [
    kind,
    state !== 'OFFLINE' && lagSeconds >= 1 && `${formatDuration(lagSeconds * 1_000)} behind`,
    !!waitingDocuments && `${formatCount(waitingDocuments, 'document')} to get`,
  ];
  return (
    <li className={classes.replica} data-state={wire}>
      <div className={classes.node}>
        <ThemeIcon variant="light" size={36} color={color}>
          <Store size={20} aria-hidden />
        </ThemeIcon>
        <div className={`${classes.words} ${classes.link}`}>
          <div>
            <Group gap="4px 8px">
              <Text fw={600}>{name}</Text>
              <Badge color={color}>{state.toLowerCase()}</Badge>
              {backlog ? <Badge color="yellow">{formatCount(backlog, 'write')} waiting</Badge> : undefined}
            </Group>
            <Text size="xs" c="dimmed" mt={2}>
              Since <Time value={since} absolute />
              {facts.map((fact) => (fact ? ` · ${fact.replaceAll(' ', '\u00a0')}` : '')).join('')}
            </Text>
          </div>
          {state === 'PAUSED' && (
            <Problem>
              The hub has lost writes that this spoke has seen. Restore the hub from a newer backup, or accept the loss
              at the spoke.
            </Problem>
          )}
          {problem !== null && isCause && <Problem>{sentenceOf(problem)}</Problem>}
          {problemAt !== null && !isCause && (
            <Text size="xs" c="dimmed">
              Last problem, <Time value={problemAt} />: {problem}
            </Text>
          )}
          {action}
        </div>
      </div>
    </li>
  );
}
