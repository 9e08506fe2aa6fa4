/** An SMTP server on loopback that demands STARTTLS and a password, and prints each mail as a line of JSON. */
import { buffer } from 'node:stream/consumers';
import PostalMime from 'postal-mime';
import { SMTPServer } from 'smtp-server';

const [port, password] = process.argv.slice(2);

new SMTPServer({
  disableReverseLookup: true,
  onAuth(given, _, answer) {
    answer(given.password === password ? null : new Error('wrong password'), { user: given.username });
  },
  async onData(stream, { envelope }, answer) {
    const { subject, text } = await PostalMime.parse(await buffer(stream));
    console.log(JSON.stringify({ from: envelope.mailFrom.address, to: envelope.rcptTo[0].address, subject, text }));
    answer();
  },
}).listen(Number(port), '127.0.0.1', () => console.error('listening'));
