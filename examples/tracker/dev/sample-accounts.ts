/** Made-up people. In development, the sign-in page offers their accounts. */
const account = (name: string, email: string) => ({ name, email, password: 'sample password' });

export const sampleAccounts = {
  alex: account('Alex Rivers', 'alex@example.com'),
  kim: account('Kim Meadows', 'kim@example.com'),
  sam: account('Sam Brooks', 'sam@example.com'),
};
