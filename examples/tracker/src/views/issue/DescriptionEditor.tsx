import { insertNewline, standardKeymap } from '@codemirror/commands';
import { EditorState } from '@codemirror/state';
import { EditorView, keymap, placeholder } from '@codemirror/view';
import { useEffect, useEffectEvent, useRef } from 'react';
import { yCollab, ySyncAnnotation, yUndoManagerKeymap } from 'y-codemirror.next';
import { descriptionOf, openDescription } from '../../api/descriptions.ts';
import type { Issue } from '../../api/issues.ts';
import { colorOf } from '../common/colors.ts';
import { nameOf } from '../common/Person.tsx';
import { useWorkspace } from '../shell/workspace.ts';
import classes from './issue.module.css';

const longestDescription = 10_000;

const plainText = [
  keymap.of([...yUndoManagerKeymap, { key: 'Enter', run: insertNewline, shift: insertNewline }, ...standardKeymap]),
  EditorView.lineWrapping,
  EditorView.contentAttributes.of({ 'aria-label': 'Description', spellcheck: 'true', tabindex: '0' }),
  placeholder('Add some details'),
  // Other people's edits always pass, or the editor would differ from its document.
  EditorState.changeFilter.of(
    (edit) =>
      edit.annotation(ySyncAnnotation) !== undefined ||
      edit.newDoc.length <= Math.max(longestDescription, edit.startState.doc.length),
  ),
];

/** Give it the issue's id as its `key`. */
export default function DescriptionEditor({ issue }: { readonly issue: Issue }) {
  const { members } = useWorkspace();
  const parent = useRef<HTMLDivElement>(null);
  const open = useEffectEvent(() => openDescription(issue));
  const cursorOf = useEffectEvent((subject: unknown) => {
    const name = nameOf(members.find(({ userId }) => userId === subject)?.user);
    // Dark enough for the white name on it.
    const color = `color-mix(in srgb, var(--mantine-color-${colorOf(name)}-9) 88%, black)`;
    return { name, color, colorLight: `color-mix(in srgb, ${color} 25%, transparent)` };
  });

  useEffect(() => {
    const provider = open();
    const { awareness, doc } = provider;
    // A cursor gets the name of the user whom the server has verified, not one that its browser claims.
    const nameCursors = () => {
      const states = awareness.getStates();
      for (const [id, state] of states) {
        if (id !== doc.clientID) states.set(id, { ...state, user: cursorOf(provider.subjectOf(id)) });
      }
    };
    awareness.on('change', nameCursors);
    nameCursors();
    const text = descriptionOf(doc);
    const extensions = [plainText, yCollab(text, awareness)];
    const view = new EditorView({ parent: parent.current ?? undefined, doc: text.toString(), extensions });
    return () => {
      view.destroy();
      doc.destroy();
    };
  }, []);

  return <div ref={parent} className={classes.description} />;
}
