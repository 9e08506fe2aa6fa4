/** A hub or a spoke, as its environment says. It answers once it is ready. */
import { signToken } from '../../server/identity/sign-token.ts';
import { heapBytes } from '../heap.ts';
import { openServer } from '../open-server.ts';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';

const { tideline, configuration, port } = await openServer(process.env);

answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  token: (subject) =>
    signToken({ subject: String(subject), roles: [], secret: String(process.env.JWT_SECRET) }, configuration.identity),
  heap: heapBytes,
  resident: () => process.memoryUsage.rss(),
  close: () => tideline.close(),
});
