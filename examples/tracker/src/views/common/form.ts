import type { SubmitEvent } from 'react';

/** A handler for `onSubmit`. It passes a function that returns the text of a field, by its name. */
export const submitted =
  (handle: (field: (name: string) => string, form: HTMLFormElement) => void) =>
  (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    const values = new FormData(event.currentTarget);
    handle((name) => String(values.get(name) ?? ''), event.currentTarget);
  };

/** Props of an input that needs more than spaces. */
export const needsText = { required: true, withAsterisk: false, pattern: '.*\\S.*' };
