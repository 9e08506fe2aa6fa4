/** One embedded replica, which keeps its attachments in the bucket that the environment names. */
import { openServer } from '../../open-server.ts';
import { answerQuestions } from '../../site/child.ts';

const { BLOB_STORE, AWS_ENDPOINT_URL } = process.env;
const { port } = await openServer({ BLOB_STORE, AWS_ENDPOINT_URL });

answerQuestions({ port: () => port });
