/** While it is on, the browser asks its user before it leaves the page. */
export class LeaveGuard {
  readonly #ask = (event: Event): void => event.preventDefault();

  set(isOn: boolean): void {
    // A lasting listener would keep the page out of Firefox's back/forward cache. React Native has no such events.
    if (isOn) globalThis.addEventListener?.('beforeunload', this.#ask);
    else globalThis.removeEventListener?.('beforeunload', this.#ask);
  }
}
