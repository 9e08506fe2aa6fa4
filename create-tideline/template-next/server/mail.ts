/** Prints a mail. Its link opens an account, so call your mail service here before you have real users. */
export async function sendMail(to: string, subject: string, link: string): Promise<void> {
  // A subject may have a name that a user has typed.
  console.log(`\nMail to ${to}: ${subject.replace(/\p{Cc}/gu, ' ')}\n${link}\n`);
}
