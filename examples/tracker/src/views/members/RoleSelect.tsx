import { Select } from '@mantine/core';
import type { Role } from '../../api/members.ts';

export const roleNames: Readonly<Record<Role, string>> = { OWNER: 'Owner', MEMBER: 'Member' };

const options = (['MEMBER', 'OWNER'] as const).map((value) => ({ value, label: roleNames[value] }));

interface Props {
  readonly label: string;
  readonly value: Role | null;
  readonly onChange: (role: Role) => void;
}

export const RoleSelect = ({ label, value, onChange }: Props) => (
  <Select
    aria-label={label}
    w={116}
    flex="none"
    data={options}
    allowDeselect={false}
    value={value}
    onChange={(role) => role && onChange(role)}
  />
);
