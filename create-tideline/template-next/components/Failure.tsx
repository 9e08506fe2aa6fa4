'use client';

export function Failure() {
  return (
    <section className="narrow">
      <h1>This page did not load</h1>
      <p>Offline, you can open only the pages that you have visited.</p>
      <button type="button" onClick={() => location.reload()}>
        Try again
      </button>
      <a href="/">Your teams</a>
    </section>
  );
}
