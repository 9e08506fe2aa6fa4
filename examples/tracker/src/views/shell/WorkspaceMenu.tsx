import { Button, Menu, Modal } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { Check, ChevronsUpDown, Plus } from 'lucide-react';
import { Link } from 'wouter';
import { useWorkspaces } from '../../api/workspaces.ts';
import logo from '../../logo.svg';
import { NewWorkspaceForm } from '../account/NewWorkspaceForm.tsx';

export function WorkspaceMenu({ workspaceId }: { readonly workspaceId: string }) {
  const workspaces = useWorkspaces() ?? [];
  const [isCreating, creating] = useDisclosure();
  return (
    <>
      <Menu position="bottom-start" width={240} shadow="md">
        <Menu.Target>
          <Button
            variant="subtle"
            color="gray"
            px={6}
            ml={-6}
            leftSection={<img src={logo} alt="" width={26} height={26} />}
            rightSection={<ChevronsUpDown size={14} />}
          >
            {workspaces.find(({ _id }) => _id === workspaceId)?.name ?? 'Tracker'}
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Label>Workspaces</Menu.Label>
          {workspaces.map(({ _id, name }) => (
            <Menu.Item
              key={_id}
              component={Link}
              href={`~/w/${_id}`}
              rightSection={_id === workspaceId && <Check size={14} />}
            >
              {name}
            </Menu.Item>
          ))}
          <Menu.Divider />
          <Menu.Item leftSection={<Plus size={14} />} onClick={creating.open}>
            New workspace
          </Menu.Item>
        </Menu.Dropdown>
      </Menu>
      <Modal opened={isCreating} onClose={creating.close} title="New workspace">
        <NewWorkspaceForm />
      </Modal>
    </>
  );
}
