import { Badge } from '@mantine/core';
import { colorOf } from './colors.ts';

export const Label = ({ name }: { readonly name: string }) => (
  <Badge
    variant="dot"
    color={colorOf(name)}
    tt="none"
    fw={500}
    lts={0}
    bg="transparent"
    bd="1px solid var(--mantine-color-default-border)"
    style={{ cursor: 'inherit' }}
  >
    {name}
  </Badge>
);
