/** Some inputs save when they lose the focus. A browser does not tell them when its user goes back, or reloads. */

/** Props of such an input. */
export const savesOnBlur = { 'data-saves-on-blur': true };

/** Call it before the router starts, so that an input saves before it is taken from the page. */
export function saveBeforeLeaving(): void {
  let edited: HTMLInputElement | HTMLTextAreaElement | undefined;
  addEventListener('input', ({ target }) => {
    const isText = target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
    if (isText && target.dataset.savesOnBlur) edited = target;
  });
  addEventListener('focusout', () => {
    edited = undefined;
  });
  addEventListener('popstate', () => edited?.blur());
  addEventListener('beforeunload', (event) => {
    if (!edited?.isConnected || edited.value === '') return;
    edited.blur();
    // A page that is closing may not get to store the change, so the browser asks its user.
    event.preventDefault();
  });
}
