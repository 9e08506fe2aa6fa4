import type { Status } from '../src/api/issues.ts';
import type { sampleAccounts } from './sample-accounts.ts';

export type Person = keyof typeof sampleAccounts;

interface SampleIssue {
  readonly title: string;
  readonly status: Status;
  readonly labels: readonly string[];
  readonly assignee?: Person;
  readonly description?: string;
  readonly comments?: readonly (readonly [author: Person, text: string])[];
}

export const sampleIssues: readonly SampleIssue[] = [
  { title: 'Show the tide table for each harbour', status: 'DONE', labels: ['feature'], assignee: 'kim' },
  {
    title: 'Tickets show the wrong time after the clocks change',
    status: 'IN_PROGRESS',
    labels: ['bug', 'urgent'],
    assignee: 'alex',
    description:
      'A ticket for the 08:30 ferry says 07:30 if it was bought before the last Sunday in March.\n\nThe confirmation mail has the right time.',
    comments: [
      ['kim', 'We store the offset of the day of purchase. It should be the time zone of the harbour.'],
      ['alex', 'That is it. The fix is small, but the tickets that we have sold need a migration.'],
      ['sam', 'I will write to the passengers once it is out.'],
    ],
  },
  {
    title: 'Let passengers add a bicycle to a booking',
    status: 'IN_PROGRESS',
    labels: ['feature'],
    assignee: 'sam',
    description: 'Each ferry has room for twelve bicycles. Show how many places are left.',
    comments: [['alex', 'Cargo bikes take two places.']],
  },
  { title: 'Make the timetable readable in sunlight', status: 'TODO', labels: ['design'], assignee: 'kim' },
  {
    title: 'Send a message when a crossing is cancelled',
    status: 'TODO',
    labels: ['feature', 'urgent'],
    assignee: 'alex',
    comments: [
      ['sam', 'This is the most common request at the ticket desk.'],
      ['kim', 'Offer the next crossing in the same message.'],
    ],
  },
  { title: 'The seat map is cut off on small phones', status: 'TODO', labels: ['bug', 'design'] },
  { title: 'Explain the refund rules in plain words', status: 'TODO', labels: ['docs'], assignee: 'sam' },
  { title: 'Sell season tickets for commuters', status: 'BACKLOG', labels: ['feature'] },
  {
    title: 'Load the timetable faster on a slow connection',
    status: 'BACKLOG',
    labels: ['performance'],
    comments: [['kim', 'Most of the time goes to the photo of the harbour.']],
  },
  { title: 'Translate the app into Danish', status: 'BACKLOG', labels: [] },
  { title: 'Scan tickets without a network', status: 'IN_PROGRESS', labels: ['feature'], assignee: 'kim' },
  {
    title: 'A double click pays twice',
    status: 'DONE',
    labels: ['bug'],
    assignee: 'alex',
    comments: [['sam', 'All four passengers have their money back.']],
  },
];
