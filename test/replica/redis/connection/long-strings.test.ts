import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LongStrings } from '../../../../replica/redis/connection/long-strings.ts';

const longestBytes = 100_000;
const isLong = (length: number) => length > 65_536 && length <= longestBytes;

/** Strings that look like the beginnings of replies, and long ones of all lengths around the limits. */
const string = fc.oneof(
  fc.constantFrom('', '$5\r\n', '\r\n', '$70000\r\n', 'channel'),
  fc
    .constantFrom(65_535, 65_536, 65_537, 90_000, longestBytes, longestBytes + 1)
    .map((length) => '$9\r\n'.repeat(length).slice(-length)),
);
const reply = fc.oneof(
  fc.constantFrom('+PONG\r\n', '$-1\r\n', ':12\r\n', '_\r\n', '=15\r\ntxt:$70000\r\nabc\r\n'),
  string.map((text) => `>3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$${text.length}\r\n${text}\r\n`),
);

it('takes out the long strings of replies that arrive in any pieces, and forwards the rest', async () => {
  await fc.assert(
    fc.property(fc.array(reply, { maxLength: 6 }), fc.array(fc.nat(70_000), { maxLength: 20 }), (replies, pieces) => {
      const strings = new LongStrings(longestBytes);
      const taken: string[] = [];
      let forwarded = '';
      const forward = (bytes: Buffer) => {
        forwarded += bytes.toString('latin1');
        // As ioredis does at the end of a message whose text is empty.
        if (forwarded.endsWith('\r\nc\r\n$0\r\n\r\n')) taken.push(String(strings.take() ?? ''));
      };

      let rest = Buffer.from(replies.join(''));
      for (const length of [...pieces, rest.length]) {
        strings.read(rest.subarray(0, length), forward);
        rest = rest.subarray(length);
      }

      const texts = replies.flatMap((text) => /^>3\r\n.*\r\nc\r\n\$\d+\r\n(.*)\r\n$/s.exec(text)?.[1] ?? []);
      expect(taken).toEqual(texts.filter(({ length }) => length === 0 || isLong(length)));
      const withoutLong = replies.map((text) =>
        text.replace(/^(>3\r\n.*\r\nc\r\n)\$(\d+)\r\n.*\r\n$/s, (all, head, length) =>
          isLong(Number(length)) ? `${head}$0\r\n\r\n` : all,
        ),
      );
      expect(forwarded).toBe(withoutLong.join(''));
    }),
  );
});
