import { Button, type ButtonProps, Menu } from '@mantine/core';
import { notifications } from '@mantine/notifications';
import { Download } from 'lucide-react';
import { isSecretCollection } from '../../../replica/values/collections.ts';
import { useApi } from '../api/api.tsx';
import type { Api } from '../api/client.ts';
import { formatCount } from '../components/formats.ts';
import { notify } from '../components/notify.ts';
import type { Format, Selection } from './export-documents.ts';

const formats = [
  ['csv', 'CSV'],
  ['json', 'JSON'],
  ['jsonl', 'JSON Lines'],
] as const;

/** Saves documents as a file. Below `ViewAs`, the file has what that user sees. */
export function ExportMenu({ selection, children = 'Export', ...button }: ButtonProps & { selection: Selection }) {
  const api = useApi();
  return (
    <Menu position="bottom-end" width={150} withinPortal={false}>
      <Menu.Target>
        <Button variant="default" size="xs" leftSection={<Download size={14} aria-hidden />} {...button}>
          {children}
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        {isSecretCollection(selection.collection) && (
          <Menu.Label>This collection has secrets. Keep the file private.</Menu.Label>
        )}
        {formats.map(([format, name]) => (
          <Menu.Item key={format} onClick={() => save(api, selection, format)}>
            {name}
          </Menu.Item>
        ))}
      </Menu.Dropdown>
    </Menu>
  );
}

/** The browser reads the blob only after the click, and tells nobody when it has. */
const downloadMilliseconds = 60_000;

/** A notification shows the progress, and closing it stops the export. So it goes on while other pages are shown. */
async function save(api: Api, selection: Selection, format: Format): Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  const id = notifications.show({
    title: `Exporting ${selection.collection}`,
    message: 'Starting…',
    role: 'status',
    loading: true,
    autoClose: false,
    closeButtonProps: { 'aria-label': 'Stop the export' },
    onClose: () => stop.abort(),
  });
  let exported = 0;
  const onProgress = (documents: number, total: number) => {
    exported = documents;
    notifications.update({ id, message: `${formatCount(documents)} of ${formatCount(total, 'document')}` });
  };
  try {
    const { exportDocuments } = await import('./export-documents.ts');
    const href = URL.createObjectURL(await exportDocuments({ api, selection, format, signal, onProgress }));
    Object.assign(document.createElement('a'), { href, download: `${selection.collection}.${format}` }).click();
    setTimeout(() => URL.revokeObjectURL(href), downloadMilliseconds);
    notify(`Exported ${formatCount(exported, 'document')}`);
  } catch (error) {
    if (!signal.aborted) notify('The export failed', error);
  } finally {
    notifications.hide(id);
  }
}
