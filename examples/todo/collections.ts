/** The data of the example. `npm run example` starts a Tideline server with this file. */
import { attachment, boolean, collection, dateTime, defineCollections, now, string } from 'tideline';

export default defineCollections({
  todos: collection(
    'Todo',
    {
      text: string('What is to be done.'),
      done: boolean(),
      createdAt: dateTime({ onCreate: now, index: true }),
      picture: attachment(),
    },
    'A thing to do.',
  ),
});
