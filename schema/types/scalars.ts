/** Adds the scalars of the API to the schema. */
import { refusal, scalars } from '../../resolvers/scalars.ts';
import { UploadedFile } from '../../uploads/records/uploaded-file.ts';
import type { Builder } from '../builder/builder.ts';

export function addScalars(builder: Builder): void {
  builder.scalarType('JSON', {
    description:
      'Any JSON value. An integer outside +-(2^53-1) is written {"$int64": "…"} or {"$uint64": "…"}, an attachment {"$attachment": "its id"}, in and out; other objects whose only key begins with $ are refused.',
    extensions: { longNumbers: 'marked' },
    ...scalars.JSON,
  });

  builder.scalarType('DateTime', {
    description: 'An instant, RFC 3339, UTC, milliseconds.',
    ...scalars.DateTime,
  });

  builder.scalarType('Date', {
    description: 'A day of the calendar, without a time: `2026-02-28`.',
    ...scalars.Date,
  });

  builder.scalarType('Decimal', {
    description: 'A decimal number of any precision, as a string: `12.50`. Arguments may also be numbers.',
    extensions: { longNumbers: 'digits' },
    ...scalars.Decimal,
  });

  builder.scalarType('Int64', {
    description: 'An integer of 64 bits. It is a string in answers; arguments may be strings or numbers.',
    extensions: { longNumbers: 'digits' },
    ...scalars.Int64,
  });

  builder.scalarType('UInt64', {
    description: 'An integer from 0 to 2^64 - 1. It is a string in answers; arguments may be strings or numbers.',
    extensions: { longNumbers: 'digits' },
    ...scalars.UInt64,
  });

  builder.scalarType('File', {
    description: 'A file of a GraphQL multipart request (multipart/form-data with operations and map).',
    parseValue: (value) => {
      if (value instanceof UploadedFile) return value;
      throw refusal('a file must be sent as a part of a multipart/form-data request, with operations and map');
    },
    parseLiteral: (node) => {
      throw refusal('a file must be sent as a part of a multipart/form-data request, and passed by a variable', node);
    },
    serialize: () => {
      throw refusal('a file can only be sent, not returned');
    },
  });

  builder.scalarType('CausalToken', {
    description:
      "Opaque: what an answer shows (log, position, mark, and what is journaled). Whoever reads after a token sees all that the token's holder saw.",
    ...scalars.CausalToken,
  });
}
