import {
  Menu,
  Skeleton,
  UnstyledButton,
  useComputedColorScheme,
  useMantineColorScheme,
  VisuallyHidden,
} from '@mantine/core';
import { LogOut, Moon, Sun } from 'lucide-react';
import { useMe } from '../../api/account.ts';
import { useSignOut } from '../account/useSignOut.tsx';
import { Face } from '../common/Person.tsx';

export function UserMenu() {
  const me = useMe();
  const { signOut, warning } = useSignOut();
  const { toggleColorScheme } = useMantineColorScheme();
  const isDark = useComputedColorScheme() === 'dark';
  return (
    <>
      <Menu position="bottom-end" width={240} shadow="md">
        <Menu.Target>
          <UnstyledButton>
            {me ? <Face user={me} size={32} /> : <Skeleton circle height={32} />}
            <VisuallyHidden>Your account</VisuallyHidden>
          </UnstyledButton>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Label>{me?.email}</Menu.Label>
          <Menu.Item leftSection={isDark ? <Sun size={14} /> : <Moon size={14} />} onClick={toggleColorScheme}>
            {isDark ? 'Light theme' : 'Dark theme'}
          </Menu.Item>
          <Menu.Item leftSection={<LogOut size={14} />} onClick={signOut}>
            Sign out
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      {warning}
    </>
  );
}
