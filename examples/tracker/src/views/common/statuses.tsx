import { Circle, CircleCheck, CircleDashed, Contrast } from 'lucide-react';
import type { Status } from '../../api/issues.ts';

/** The columns of the board, in order. */
export const statuses = [
  { value: 'BACKLOG', label: 'Backlog', icon: <CircleDashed size={16} color="var(--mantine-color-gray-6)" /> },
  { value: 'TODO', label: 'To do', icon: <Circle size={16} color="var(--mantine-color-blue-6)" /> },
  { value: 'IN_PROGRESS', label: 'In progress', icon: <Contrast size={16} color="var(--mantine-color-orange-6)" /> },
  { value: 'DONE', label: 'Done', icon: <CircleCheck size={16} color="var(--mantine-color-teal-6)" /> },
] as const satisfies readonly { readonly value: Status; readonly [other: string]: unknown }[];

export const statusOf = (value: string | null | undefined) => statuses.find((status) => status.value === value);
