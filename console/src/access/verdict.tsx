/** The answer to a trial: the verdict, what each rule said, and the response. */
import { Badge, Group, ScrollArea, Text, ThemeIcon } from '@mantine/core';
import { Check, EyeOff, SearchX, TriangleAlert, X } from 'lucide-react';
import { useEffect, useRef } from 'react';
import { JsonView } from '../components/json.tsx';
import classes from './access.module.css';
import { nameOf } from './principal.ts';
import type { Decision, Outcome, RuleOutcome } from './trial.ts';

const looks = {
  allowed: { title: 'Allowed', color: 'teal', Icon: Check },
  partly: { title: 'Allowed, with parts hidden', color: 'teal', Icon: EyeOff },
  refused: { title: 'Refused', color: 'red', Icon: X },
  failed: { title: 'Failed, but not by a rule', color: 'orange', Icon: TriangleAlert },
  missing: { title: 'No such document', color: 'gray', Icon: SearchX },
};

function summaryOf({ kind, trial: { action, collection, id }, user, response }: Outcome): string {
  if (kind === 'failed') return response.errors?.[0]?.message ?? '';
  if (kind === 'missing') return `${collection} has no document ${id}, not even for the admin.`;
  if (action === 'graphql') return `Tried as ${nameOf(user)}.`;
  const document = id === '' ? `this document in ${collection}` : `${collection}/${id}`;
  return `${nameOf(user)} may ${kind === 'refused' ? 'not ' : ''}${action} ${document}.`;
}

export function Verdict({ outcome }: { readonly outcome: Outcome }) {
  const { title, color, Icon } = looks[outcome.kind];
  const head = useRef<HTMLDivElement>(null);
  // On a phone the form fills the screen.
  useEffect(() => void (outcome && head.current?.scrollIntoView({ block: 'nearest' })), [outcome]);
  // What refuses comes first, and a write before the reads around it.
  const rankOf = ({ allowed, action }: Decision) =>
    (outcome.kind === 'refused' && allowed ? 2 : 0) + (action === 'read' ? 1 : 0);
  const decisions = outcome.decisions.toSorted((one, other) => rankOf(one) - rankOf(other));
  return (
    <>
      <Group ref={head} className={classes.head} gap="sm" wrap="nowrap" align="flex-start">
        <ThemeIcon color={color} radius="xl" size={32} mt={4}>
          <Icon size={18} aria-hidden />
        </ThemeIcon>
        <div>
          <Text component="h3" fw={600} size="lg" c={`var(--mantine-color-${color}-text)`}>
            {title}
          </Text>
          <Text size="sm">{summaryOf(outcome)}</Text>
        </div>
      </Group>
      <div className={classes.details} aria-live="off">
        <div>
          <h4>What the rules said</h4>
          {decisions.length === 0 ? (
            <Text size="sm" c="dimmed">
              No rule was asked.
            </Text>
          ) : (
            <ul className={classes.decisions}>
              {decisions.map((one) => (
                <DecisionItem key={JSON.stringify([one.action, one.collection, one.id, one.field])} decision={one} />
              ))}
            </ul>
          )}
        </div>
        <div>
          <h4>What the user would get</h4>
          <ScrollArea.Autosize
            className={classes.response}
            mah={280}
            type="auto"
            viewportProps={{ role: 'group', 'aria-label': 'Response', tabIndex: 0 }}
          >
            <JsonView value={outcome.response} />
          </ScrollArea.Autosize>
        </div>
      </div>
    </>
  );
}

function DecisionItem({ decision }: { readonly decision: Decision }) {
  const { action, collection, id, field, allowed, rules } = decision;
  const verdict = allowed ? (id === undefined ? 'filtered' : 'allowed') : action === 'read' ? 'hidden' : 'refused';
  return (
    <li>
      <Group justify="space-between" gap="xs" wrap="nowrap" align="flex-start">
        <Text size="sm">
          <b>{action}</b> {field && `${field} of `}
          {id === undefined ? collection : `${collection}/${id}`}
        </Text>
        <Badge color={allowed ? 'teal' : 'red'} flex="none">
          {verdict}
        </Badge>
      </Group>
      {rules.length === 0 && <p className={classes.problem}>There is no rule for this, so only the admin may.</p>}
      {rules.map((rule) => (
        <div key={rule.rule} className={classes.outcome} data-failed={rule.failed !== undefined}>
          {rule.failed ? <X size={14} aria-label="fails" /> : <Check size={14} aria-label="allows" />}
          <div>
            <code>{rule.rule}</code> <span className={classes.words}>{rule.text}</span>
            {rule.failed && <p className={allowed ? classes.words : classes.problem}>{problemOf(rule)}</p>}
          </div>
        </div>
      ))}
    </li>
  );
}

function problemOf(outcome: RuleOutcome): string {
  const { failed, roles, mutations, fields, operation, needs, missingClaims, unsettled } = outcome;
  if (failed === 'through')
    return `Only the mutation ${mutations?.join(' or ')} may make this write. Try it with GraphQL.`;
  if (failed === 'signedIn') return 'The user is not signed in.';
  if (failed === 'role') return `The user lacks the role ${roles?.join(' or ')}.`;
  if (failed === 'only') return `It does not allow ${operation} of ${fields?.join(', ')}.`;
  if (failed === 'claim') return 'The token lacks the claim that this field takes, or has one that does not fit.';
  if (failed === 'taken') return 'A document that the user does not see has this _id.';
  if (failed === 'named') return 'Documents that the user does not see still refer to this _id.';
  const when = failed === 'filter' ? '' : ` ${failed} the write`;
  const merge = unsettled?.kind === 'remnant' ? 'is a remnant of a removal' : 'has two creators who disagree';
  return [
    `Not met${when}: ${needs ?? fields?.join(', ')}.`,
    missingClaims && `The token has no ${missingClaims.join(' and no ')}.`,
    unsettled && `${unsettled.collection}/${unsettled.id} ${merge}.`,
  ]
    .filter(Boolean)
    .join(' ');
}
