import { Button, CopyButton } from '@mantine/core';
import { Check, Copy as CopyIcon } from 'lucide-react';

export const Copy = ({ text }: { readonly text: string }) => (
  <CopyButton value={text}>
    {({ copied, copy }) => (
      <Button
        variant="default"
        size="compact-xs"
        h={24}
        leftSection={copied ? <Check size={12} aria-hidden /> : <CopyIcon size={12} aria-hidden />}
        onClick={copy}
      >
        {copied ? 'Copied' : 'Copy'}
      </Button>
    )}
  </CopyButton>
);
