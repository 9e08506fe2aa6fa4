/** What the adapters make of the answers of preview 2, which may run beside newer replicas. */
import { expect, it } from 'vitest';
import { failureOf } from '../../../clients/connection/http.ts';

const failureAt = (argument: string, key: string) =>
  failureOf(new URL('http://127.0.0.1/api/v1/replication/cards/push'), new Response(null, { status: 400 }), {
    errors: [
      {
        message: `${argument}: Unrecognized key: "${key}"`,
        extensions: { code: 'BAD_USER_INPUT', argument, retry: 'never' },
      },
    ],
  });

it.each([
  ['the body', 'causality'],
  ['rows.0', 'settles'],
])('keeps a write if the server does not know, in %s, the member %s', (argument, key) => {
  expect(failureAt(argument, key)).toMatchObject({ code: 'STORE_UNAVAILABLE', isTemporary: true });
});

it("takes an unknown member of the app's own for a refusal", () => {
  expect(failureAt('where', 'causality')).toMatchObject({ code: 'BAD_USER_INPUT', isTemporary: false });
});
