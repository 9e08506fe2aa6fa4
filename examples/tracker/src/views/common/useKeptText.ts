import { useState } from 'react';
import { storageName } from '../../api/session.ts';

/** A text that is not submitted yet. The tab keeps it when its user goes back or reloads, until they sign out. */
export function useKeptText(name: string) {
  const key = `${storageName} ${name}`;
  const [typed, setTyped] = useState<{ readonly key: string; readonly text: string }>();
  function setText(text: string): void {
    setTyped({ key, text });
    if (text === '') sessionStorage.removeItem(key);
    else sessionStorage.setItem(key, text);
  }
  return [typed?.key === key ? typed.text : (sessionStorage.getItem(key) ?? ''), setText] as const;
}
