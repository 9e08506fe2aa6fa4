/** What clients and other replicas ask of a tunnel, and what it answers. */
import * as z from 'zod';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import type { TunnelRequest } from '../../../common/tunnel-format.ts';

const count = z.int().nonnegative();

const request = z.object({
  /** The name of the replica that has the tunnel, a dot, and a secret. */
  id: z
    .string()
    .regex(/^[\w-]{22}\.[\w-]{22}$/)
    .optional(),
  write: z.object({ offset: count, text: z.string().max(tunnelLimits.writeCharacters) }).optional(),
  read: z
    .object({
      received: count,
      characters: count.min(1).max(tunnelLimits.readCharacters),
      waitMilliseconds: count.max(tunnelLimits.waitMilliseconds),
      streams: z.boolean(),
    })
    .optional(),
  closes: z.boolean().optional(),
}) satisfies z.ZodType<TunnelRequest>;

export const bodySchema = z.object({ tunnel: request });

/** One step of a request. */
export const callSchema = request.extend({
  id: z.string(),
  /** Of the request's token. */
  subject: z.string().optional(),
  /** The number of messages that earlier steps have put into the response. */
  passed: count,
});

export const replySchema = z.object({
  messages: z.array(z.string()),
  /** Set if the socket has closed, and these are its last messages. */
  closure: z.object({ code: z.int(), reason: z.string() }).optional(),
  /** Whether another read has taken the place of this read. */
  isReplaced: z.boolean().optional(),
});

export type Call = z.infer<typeof callSchema>;
export type Reply = z.infer<typeof replySchema>;
