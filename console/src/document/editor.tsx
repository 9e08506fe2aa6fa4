/** The inside of the drawer: a document as a form or as JSON, and what can be done with it. */
import { Button, Group, SegmentedControl, Text } from '@mantine/core';
import { Copy, Eraser, FileQuestion, History, type LucideIcon } from 'lucide-react';
import { type KeyboardEvent, useEffect, useLayoutEffect, useRef, useState } from 'react';
import { navigate, useSearch } from 'wouter/use-browser-location';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import { useApi } from '../api/api.tsx';
import { formatCount } from '../components/formats.ts';
import { JsonEditor } from '../components/json.tsx';
import { notify } from '../components/notify.ts';
import { Empty, Failure, Loading } from '../components/states.tsx';
import { Time } from '../components/time.tsx';
import { ConflictList } from '../conflicts/conflict-list.tsx';
import type { Definitions } from './definition.ts';
import classes from './drawer.module.css';
import { Form } from './form/form.tsx';
import { Notices } from './notices.tsx';
import { DataLink, historyUrl } from './references/links.tsx';
import { Referrers } from './references/referrers.tsx';
import { RemoveButton } from './remove-button.tsx';
import { type Editing, type EditingOptions, textOf, useEditing } from './use-editing.ts';

interface EditorProps extends Omit<EditingOptions, 'onSaved'> {
  readonly definitions: Definitions;
  onDirty(isDirty: boolean): void;
  onClose(): void;
}

/** The page's address with other parameters; undefined removes one. */
function urlWith(changes: Readonly<Record<string, string | undefined>>): string {
  const parameters = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) parameters.delete(name);
    else parameters.set(name, value);
  }
  return `${location.pathname}?${parameters}`;
}

const views = [
  { value: 'form', label: 'Form' },
  { value: 'json', label: 'JSON' },
];

export function Editor({ definitions, onDirty, onClose, ...options }: EditorProps) {
  const { collection, id, root } = options;
  const isShown = useIsShown();
  const editing = useEditing({
    ...options,
    onSaved(_id) {
      if (id !== undefined) return;
      notify('Created the document.');
      if (isShown.current) navigate(urlWith({ new: undefined, document: _id }), { replace: true });
    },
  });
  const { edit, isDirty, isGone, isSending, isInDoubt } = editing;
  const isJson = new URLSearchParams(useSearch()).get('edit') === 'json';
  const isViewed = useApi() !== useApi({ asAdmin: true });
  const [isRemoving, setIsRemoving] = useState(false);
  // At once, so that the next key finds the drawer guarded.
  useLayoutEffect(() => {
    onDirty(isDirty);
    return () => onDirty(false);
  }, [isDirty, onDirty]);

  const history = id !== undefined && (
    <Tool name="History" icon={History} href={historyUrl(collection, { document: id })} />
  );
  if (!editing.isLoaded) {
    return (
      <div className={classes.body}>
        {editing.error ? (
          <Failure error={editing.error} onRetry={editing.reload} />
        ) : isGone ? (
          <Empty title="No such document" icon={FileQuestion} action={history}>
            {isViewed ? 'It does not exist, or this user may not see it.' : 'It was removed, or has not arrived yet.'}
          </Empty>
        ) : (
          <Loading what="the document" />
        )}
      </div>
    );
  }

  const isCreation = id === undefined || (isGone && !isRemoving);
  const saveByKey = (event: KeyboardEvent) => {
    if (isViewed || !(event.ctrlKey || event.metaKey) || !['s', 'Enter'].includes(event.key)) return;
    event.preventDefault();
    event.stopPropagation();
    void editing.save();
  };
  const show = (view: string) => {
    if (!editing.isFinished()) return;
    editing.merge();
    navigate(urlWith({ edit: view === 'json' ? view : undefined }), { replace: true });
  };
  const isSettled = isCreation || isInDoubt || (isDirty && edit.clashes.length === 0);
  const maySave = isSettled && !isSending && editing.typed?.fault === undefined;
  return (
    <form
      className={classes.editor}
      noValidate
      onKeyDownCapture={saveByKey}
      onSubmit={(event) => {
        event.preventDefault();
        if (!isViewed) void editing.save();
      }}
    >
      <Group className={classes.toolbar} gap={4}>
        <SegmentedControl size="xs" aria-label="View" data={views} value={isJson ? 'json' : 'form'} onChange={show} />
        <Text size="xs" c="dimmed" flex={1} ml={6} truncate>
          {edit.base.updatedAt && (
            <span className={classes.wideOnly}>
              Written <Time value={edit.base.updatedAt} />
            </span>
          )}
        </Text>
        {history}
        {id !== undefined && !isCreation && !isViewed && (
          <>
            <Tool name="Duplicate" icon={Copy} href={urlWith({ document: undefined, new: id })} />
            <RemoveButton {...{ collection, id, definitions }} onBusy={setIsRemoving} onRemoved={onClose} />
            <Tool name="Erase" icon={Eraser} href={historyUrl(collection, { document: id, erase: '' })} />
          </>
        )}
      </Group>
      <div className={classes.body}>
        {id !== undefined && <ConflictList {...{ collection, id }} />}
        {isJson ? (
          <JsonEditor
            label="The document as JSON"
            value={editing.typed?.text ?? textOf(edit.draft)}
            onChange={isViewed ? undefined : editing.type}
            minHeight={320}
          />
        ) : (
          <Form
            {...{ collection, root, definitions, editing }}
            isNew={id === undefined}
            isReadOnly={isViewed || (id === undefined && (isSending || isInDoubt))}
          />
        )}
        {id !== undefined && <Referrers {...{ collection, id, definitions }} />}
      </div>
      <div className={classes.footer}>
        <Notices {...{ editing, root, isJson, isViewed }} isGone={isGone && !isRemoving} />
        <Group gap="xs" wrap="nowrap">
          <Text size="xs" c="dimmed" flex={1} role="status">
            {isViewed ? 'You are viewing as a user, and cannot edit.' : statusOf(editing, isCreation)}
          </Text>
          {!isViewed && (
            <>
              {!isCreation && isDirty && (
                <Button variant="default" disabled={isSending} onClick={editing.discard}>
                  Revert
                </Button>
              )}
              <Button
                type="submit"
                aria-busy={isSending}
                aria-disabled={!maySave}
                data-disabled={!maySave || undefined}
              >
                {isInDoubt ? 'Try again' : id === undefined ? 'Create' : isCreation ? 'Create again' : 'Save'}
              </Button>
            </>
          )}
        </Group>
      </div>
    </form>
  );
}

const Tool = ({ name, icon: Icon, href }: Readonly<{ name: string; icon: LucideIcon; href: string }>) => (
  <Button
    component={DataLink}
    href={href}
    variant="subtle"
    color="gray"
    size="compact-sm"
    leftSection={<Icon size={14} aria-hidden />}
  >
    {name}
  </Button>
);

function statusOf({ changes, isSending, isDirty, wasSaved }: Editing, isCreation: boolean): string {
  const changed = new Set(changes.map(({ path }) => formatKeypath(path))).size;
  if (isSending) return 'Saving…';
  if (isCreation) return '';
  return changed > 0 ? `${formatCount(changed, 'field')} changed` : wasSaved && !isDirty ? 'Saved' : '';
}

/** An answer may come after the user has left. */
function useIsShown() {
  const isShown = useRef(false);
  useEffect(() => {
    isShown.current = true;
    return () => {
      isShown.current = false;
    };
  }, []);
  return isShown;
}
