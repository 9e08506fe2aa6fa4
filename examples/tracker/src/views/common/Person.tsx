import { Avatar } from '@mantine/core';
import { colorOf } from './colors.ts';

/** A user who has left all of the reader's workspaces is hidden by the rules, and so is null. */
type User = { readonly name?: string | null } | null | undefined;

export const nameOf = (user: User) => user?.name ?? 'A former member';

export function Face({ user, size = 28 }: { readonly user: User; readonly size?: number }) {
  const name = nameOf(user);
  return <Avatar name={name} color={colorOf(name)} size={size} role="img" aria-label={name} title={name} />;
}
