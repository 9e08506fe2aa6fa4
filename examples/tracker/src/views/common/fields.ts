import type { Member } from '../../api/members.ts';
import { roleNames } from '../members/RoleSelect.tsx';
import { nameOf } from './Person.tsx';
import { statusOf } from './statuses.tsx';

/** The fields that people write, by the names that the page gives them. */
export const fieldNames = {
  title: 'Title',
  description: 'Description',
  status: 'Status',
  assignee: 'Assignee',
  labels: 'Labels',
  text: 'Comment',
  role: 'Role',
  name: 'Name',
};

/** A stored value as people read it. */
export function inWords(field: string, value: unknown, members: readonly Member[]): string {
  if (field === 'assignee') return value ? nameOf(members.find(({ _id }) => _id === value)?.user) : 'Nobody';
  if (field === 'labels' && Array.isArray(value)) return value.join(', ') || 'None';
  if (field === 'role') return roleNames[value === 'OWNER' ? value : 'MEMBER'];
  const text = String(value ?? '');
  return (field === 'status' && statusOf(text)?.label) || text;
}
