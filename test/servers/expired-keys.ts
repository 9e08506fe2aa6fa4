/** Lets a server of this process forget its idempotency keys. */
import { transactionLimits } from '../../common/limits/transactions.ts';

/** Fills the newest block of keys, lets a week pass, and writes once more. */
export async function outliveKeys(
  url: string,
  headers: Readonly<Record<string, string>>,
  setClocksAhead: (milliseconds: number) => void,
): Promise<void> {
  const write = async (number: number) => {
    const id = String(number).padStart(200, '0');
    const response = await fetch(`${url}/api/v1/store/write`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': `${Date.now()} ${number}`, ...headers },
      body: JSON.stringify({ commands: [{ method: 'upsert', collection: 'filler', id, value: {} }] }),
    });
    const answer = await response.text();
    if (!response.ok) throw new Error(answer);
  };
  for (let number = 0; number < transactionLimits.keyBlockBytes / 200; number++) await write(number);
  setClocksAhead(7 * transactionLimits.keyMilliseconds);
  await write(0);
}
